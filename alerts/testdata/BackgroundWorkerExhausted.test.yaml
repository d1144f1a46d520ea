rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: a worker has exhausted its restarts
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 50s, alertname: BackgroundWorkerExhausted, exp_alerts: []}
      - eval_time: 55s
        alertname: BackgroundWorkerExhausted
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, instance: a, worker: outbox}
            exp_annotations:
              summary: The worker outbox of deployment prod has used up its restarts.
              description: For at least 55s, plexsphere_worker_exhausted has been 1 for the worker outbox on a, deployment prod. Unless the service sets RetryExhausted, the worker stays down until you restart its process.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundWorkerExhausted.md
  - name: a worker runs
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundWorkerExhausted, exp_alerts: []}
  - name: a process exits when a worker has exhausted its restarts
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '0x5 1x5 stale 0x60'}
    alert_rule_test:
      - {eval_time: 55s, alertname: BackgroundWorkerExhausted, exp_alerts: []}
      - {eval_time: 5m, alertname: BackgroundWorkerExhausted, exp_alerts: []}
  - name: one worker on one replica of one deployment has exhausted its restarts
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '1x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="b", worker="outbox"}', values: '0x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="other"}', values: '0x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="stage", instance="a", worker="outbox"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
  - name: workers on two replicas have exhausted their restarts
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '1x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="b", worker="outbox"}', values: '1x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="other"}', values: '1x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="stage", instance="a", worker="outbox"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
          - {labels: '{deployment="prod", instance="b", worker="outbox"}', value: 1}
          - {labels: '{deployment="prod", instance="a", worker="other"}', value: 1}
          - {labels: '{deployment="stage", instance="a", worker="outbox"}', value: 1}
  - name: two Prometheus servers in one store fire one alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox", replica="r1"}', values: '1x80'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox", replica="r2"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
  - name: a single failed scrape does not resolve the alert, but a new value does
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '1x20 stale _x4 1x20 0x30'}
    promql_expr_test:
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 115s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 235s
        exp_samples: []
  - name: the alert ends soon after the series
    interval: 5s
    input_series:
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '1x20 stale'}
    promql_expr_test:
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 135s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", worker="outbox"}', value: 1}
      - expr: sum by (deployment, instance, worker) (ALERTS{alertname="BackgroundWorkerExhausted", alertstate="firing"})
        eval_time: 145s
        exp_samples: []
