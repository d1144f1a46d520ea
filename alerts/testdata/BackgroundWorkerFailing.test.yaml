rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: a worker fails every four minutes
    interval: 15s
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="a", worker="outbox"}', values: '0 1x15 2x15 3x15 4x15'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '0x64'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundWorkerFailing, exp_alerts: []}
      - eval_time: 915s
        alertname: BackgroundWorkerFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, worker: outbox}
            exp_annotations:
              summary: The worker outbox of deployment prod keeps failing.
              description: For at least 15m, the worker outbox of deployment prod has not run for 5m without a failure.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundWorkerFailing.md
  - name: it goes on failing on the next leader
    interval: 15s
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="a", worker="outbox"}', values: '0+1x30 stale'}
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="b", worker="outbox"}', values: '0x30 1+1x34'}
    promql_expr_test:
      - expr: sum by (deployment, worker) (ALERTS{alertname="BackgroundWorkerFailing", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{deployment="prod", worker="outbox"}', value: 1}
  - name: a dependency is down for eight minutes
    interval: 15s
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="a", worker="outbox"}', values: '0+1x32 32x32'}
    alert_rule_test:
      - {eval_time: 16m, alertname: BackgroundWorkerFailing, exp_alerts: []}
  - name: other workers are exhausted
    interval: 15s
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="a", worker="outbox"}', values: '0+1x64'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="other"}', values: '1x64'}
      - {series: 'plexsphere_worker_exhausted{deployment="stage", instance="a", worker="outbox"}', values: '1x64'}
    promql_expr_test:
      - expr: sum by (deployment, worker) (ALERTS{alertname="BackgroundWorkerFailing", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{deployment="prod", worker="outbox"}', value: 1}
  - name: the worker is exhausted until its replica vanishes
    interval: 15s
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="a", worker="outbox"}', values: '0+1x70'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="b", worker="outbox"}', values: '1x4 stale'}
    alert_rule_test:
      - {eval_time: 990s, alertname: BackgroundWorkerFailing, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, worker) (ALERTS{alertname="BackgroundWorkerFailing", alertstate="firing"})
        eval_time: 1005s
        exp_samples:
          - {labels: '{deployment="prod", worker="outbox"}', value: 1}
