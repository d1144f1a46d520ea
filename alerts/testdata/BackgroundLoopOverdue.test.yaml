# loops_test.go has the stories that take hours or days.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: work does not start
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundLoopOverdue, exp_alerts: []}
      - eval_time: 915s
        alertname: BackgroundLoopOverdue
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, loop: sweep}
            exp_annotations:
              summary: The background loop sweep of deployment prod is overdue.
              description: 'For at least 5m, the loop sweep of deployment prod has been overdue. A replica leads, but no pass starts, or each is cut short.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopOverdue.md
  - name: other loops run
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '14x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="other"}', values: '1x70'}
      - {series: 'plexsphere_background_loop_running{deployment="stage", instance="a", loop="sweep"}', values: '1x70'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopOverdue", alertstate="firing"})
        eval_time: 915s
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: a pass runs until its replica vanishes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="b", loop="sweep"}', values: '1x44 stale'}
    alert_rule_test:
      - {eval_time: 990s, alertname: BackgroundLoopOverdue, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopOverdue", alertstate="firing"})
        eval_time: 1005s
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: a pass has failed
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0 1x70'}
    alert_rule_test:
      - {eval_time: 16m, alertname: BackgroundLoopOverdue, exp_alerts: []}
  - name: the worker is exhausted until its replica vanishes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x70'}
      - {series: 'plexsphere_worker_exhausted{deployment="prod", instance="b", worker="sweep"}', values: '1x44 stale'}
    alert_rule_test:
      - {eval_time: 990s, alertname: BackgroundLoopOverdue, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopOverdue", alertstate="firing"})
        eval_time: 1005s
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
  - name: passes of one loop are cut short, while others run within their limits
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="sweep"}', values: '0x145'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x145'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="lost"}', values: '0x40 1x40 2x40 3x22'}
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="prod", instance="a", loop="other"}', values: '0x145'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="other"}', values: '1x145'}
      - {series: 'plexsphere_background_loop_timeout_seconds{deployment="prod", instance="a", loop="other"}', values: '3600x145'}
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{deployment="stage", instance="a", loop="sweep"}', values: '0x145'}
      - {series: 'plexsphere_background_loop_running{deployment="stage", instance="a", loop="sweep"}', values: '1x145'}
      - {series: 'plexsphere_background_loop_timeout_seconds{deployment="stage", instance="a", loop="sweep"}', values: '3600x145'}
    alert_rule_test:
      - {eval_time: 35m, alertname: BackgroundLoopOverdue, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopOverdue", alertstate="firing"})
        eval_time: 36m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
