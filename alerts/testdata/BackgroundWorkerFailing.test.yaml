# A count of ALERTS is the number of evaluations at which the alert has fired.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: a worker fails every five minutes, while others are exhausted
    interval: 1m
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="prod", instance="a", worker="outbox"}', values: '0 1x4 2x4 3x4 4x4'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="outbox"}', values: '0x20'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="a", worker="other"}', values: '1x20'}
      - {series: 'plexsphere_worker_exhausted{deployment="stage", instance="a", worker="outbox"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundWorkerFailing, exp_alerts: []}
      - eval_time: 16m
        alertname: BackgroundWorkerFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, worker: outbox}
            exp_annotations:
              summary: The worker outbox of deployment prod keeps failing.
              description: For at least 15m, the worker outbox of deployment prod has not run for 6m without a failure.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundWorkerFailing.md
  - name: failures go on, end, or have another alert
    interval: 1m
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="handover", instance="a", worker="outbox"}', values: '0+1x8 stale'}
      - {series: 'plexsphere_worker_restarts_total{deployment="handover", instance="b", worker="outbox"}', values: '0x8 1+1x15'}
      - {series: 'plexsphere_worker_restarts_total{deployment="short-outage", instance="a", worker="outbox"}', values: '0+1x8 8x15'}
      - {series: 'plexsphere_worker_restarts_total{deployment="every-8m", instance="a", worker="outbox"}', values: '0 1x7 2x7 3x7'}
      # The worker is exhausted on a replica that then vanishes.
      - {series: 'plexsphere_worker_restarts_total{deployment="exhausted", instance="a", worker="outbox"}', values: '0+1x24'}
      - {series: 'plexsphere_worker_exhausted{deployment="exhausted", instance="b", worker="outbox"}', values: '1x2 stale'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundWorkerFailing", alertstate="firing"}[1h]))
        eval_time: 24m
        exp_samples:
          - {labels: '{deployment="handover"}', value: 9}
          - {labels: '{deployment="exhausted"}', value: 5}
  - name: a slow failure ends each exhaustion
    interval: 1m
    input_series:
      - {series: 'plexsphere_worker_restarts_total{deployment="often-slow", instance="a", worker="outbox"}', values: '0+2x60'}
      - {series: 'plexsphere_worker_exhausted{deployment="often-slow", instance="a", worker="outbox"}', values: '0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0'}
      - {series: 'plexsphere_worker_restarts_total{deployment="once-slow", instance="a", worker="outbox"}', values: '0+1x100'}
      - {series: 'plexsphere_worker_exhausted{deployment="once-slow", instance="a", worker="outbox"}', values: '0 1 0 1x97'}
      - {series: 'plexsphere_worker_restarts_total{deployment="handover", instance="a", worker="outbox"}', values: '0+1x5 stale'}
      - {series: 'plexsphere_worker_exhausted{deployment="handover", instance="a", worker="outbox"}', values: '0 1 0x3 stale'}
      - {series: 'plexsphere_worker_restarts_total{deployment="handover", instance="b", worker="outbox"}', values: '0x5 1+1x54'}
      - {series: 'plexsphere_worker_exhausted{deployment="handover", instance="b", worker="outbox"}', values: '0x12 1 1 0x45'}
      - {series: 'plexsphere_worker_restarts_total{deployment="never-slow", instance="a", worker="outbox"}', values: '0+1x60'}
      - {series: 'plexsphere_worker_exhausted{deployment="never-slow", instance="a", worker="outbox"}', values: '0x4 1x55'}
      - {series: 'plexsphere_worker_restarts_total{deployment="short-outages", instance="a", worker="outbox"}', values: '0+2x6 12x23 14+2x5 24x24'}
      - {series: 'plexsphere_worker_exhausted{deployment="short-outages", instance="a", worker="outbox"}', values: '0x3 1x2 0x26 1x2 0x24'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundWorkerFailing", alertstate="firing"}[1h]))
        eval_time: 60m
        exp_samples:
          - {labels: '{deployment="often-slow"}', value: 43} # from 18m on
          - {labels: '{deployment="once-slow"}', value: 44}
          - {labels: '{deployment="handover"}', value: 44}
      - expr: count by (deployment) (ALERTS{alertname="BackgroundWorkerFailing", alertstate="firing"})
        eval_time: 100m
        exp_samples:
          - {labels: '{deployment="once-slow"}', value: 1}
