rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: every pass fails
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+1x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="panic"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLoopFailing, exp_alerts: []}
      - eval_time: 315s
        alertname: BackgroundLoopFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, loop: sweep}
            exp_annotations:
              summary: The background loop sweep of deployment prod fails.
              description: 'For at least 5m, more passes of the loop sweep of deployment prod have failed than succeeded. Recently failed passes: 20.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopFailing.md
  - name: failed and panicked passes together outnumber successful ones
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="panic"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+4x60'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: passes fail on two replicas and succeed less often on a third
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+4x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="error"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="ok"}', values: '0x60'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: passes succeed on two replicas and fail less often on a third
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+4x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="error"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="ok"}', values: '0+3x60'}
    alert_rule_test:
      - {eval_time: 10m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: every pass succeeds
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+1x60'}
    alert_rule_test:
      - {eval_time: 14m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: a standby, whose ticks are ignored
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '7x60'}
    alert_rule_test:
      - {eval_time: 14m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: passes are interrupted at the end of the term
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="lost"}', values: '0+1x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 14m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: one pass fails, and none runs after it
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x20 1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '9x100'}
    alert_rule_test:
      - {eval_time: 10m, alertname: BackgroundLoopFailing, exp_alerts: []}
      - {eval_time: 11m, alertname: BackgroundLoopFailing, exp_alerts: []}
      - {eval_time: 14m, alertname: BackgroundLoopFailing, exp_alerts: []}
      - {eval_time: 20m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: a loop succeeds at first and then fails every four minutes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x24 1x15 2x15 3x15 4x15 5x15 6x15'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x4 1x120'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: the last pass of a loop fails, after successful passes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x79 0+1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+1x80 80x80'}
    alert_rule_test:
      - {eval_time: 27m, alertname: BackgroundLoopFailing, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 28m15s
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: one of two loops fails in one of two deployments
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+1x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="other", result="error"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="other", result="ok"}', values: '0+1x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", instance="a", loop="sweep", result="error"}', values: '0x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", instance="a", loop="sweep", result="ok"}', values: '0+1x60'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: two Prometheus servers in one store count a failure once
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error", replica="r1"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error", replica="r2"}', values: '0+3x60'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+4x60'}
    alert_rule_test:
      - {eval_time: 10m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: a job fails on two replicas until it is overdue
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_missed_total{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0 1x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="panic"}', values: '0 2x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="error"}', values: '0 4x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="lost"}', values: '0 1x70'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundLoopFailing, exp_alerts: []}
      - eval_time: 915s
        alertname: BackgroundLoopFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, loop: sweep}
            exp_annotations:
              summary: The background loop sweep of deployment prod fails.
              description: 'For at least 5m, more passes of the loop sweep of deployment prod have failed than succeeded. Recently failed passes: 7.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopFailing.md
  - name: a job is one second past its grace period
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '14x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_missed_total{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0 1x70'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 915s
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: a job is overdue without a failure
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_missed_total{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x70'}
    alert_rule_test:
      - {eval_time: 16m, alertname: BackgroundLoopFailing, exp_alerts: []}
  - name: failures count by their number once a job has become a ticker
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_missed_total{deployment="prod", instance="a", loop="sweep"}', values: '0x4 stale'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+1x40'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 390s, alertname: BackgroundLoopFailing, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"})
        eval_time: 405s
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
