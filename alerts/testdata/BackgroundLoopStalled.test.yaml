# A count of ALERTS is the number of evaluations at which the alert has fired.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: one loop on one replica hangs, and two Prometheus servers in one store see it
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep", replica="r1"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep", replica="r2"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok", replica="r1"}', values: '5x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok", replica="r2"}', values: '5x16'}
      # These run at every scrape, but their passes end.
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="b", loop="sweep"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="ok"}', values: '0+1x16'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="other"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="other", result="ok"}', values: '0x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="other", result="error"}', values: '0+1x16'}
      - {series: 'plexsphere_background_loop_running{deployment="stage", instance="a", loop="sweep"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", instance="a", loop="sweep", result="ok"}', values: '0+1x16'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundLoopStalled, exp_alerts: []}
      - eval_time: 16m
        alertname: BackgroundLoopStalled
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, instance: a, loop: sweep}
            exp_annotations:
              summary: A pass of the background loop sweep of deployment prod hangs.
              description: For at least 15m, 1 pass of the loop sweep has been running on a, deployment prod, and no pass has ended. If that replica no longer leads, the work may run twice.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopStalled.md
  - name: loops without a Timeout
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_running{loop="hangs-later"}', values: '1x24'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="hangs-later"}', values: '0+1x4 4x19'}
      - {series: 'plexsphere_background_loop_running{loop="first-pass-hangs"}', values: '1x17 stale 1x5'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="first-pass-hangs"}', values: '0x17 stale 0x5'}
      - {series: 'plexsphere_background_loop_running{loop="replica-gone"}', values: '1x17 stale'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="replica-gone"}', values: '0x17 stale'}
      - {series: 'plexsphere_background_loop_running{loop="waits"}', values: '0x24'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="waits"}', values: '3x24'}
      - {series: 'plexsphere_background_loop_running{loop="takes-14m"}', values: '0 1x13 0x9'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="takes-14m"}', values: '0x14 1x9'}
      - {series: 'plexsphere_background_loop_running{loop="self-paced"}', values: '1x24'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"}[1h]))
        eval_time: 24m
        exp_samples:
          - {labels: '{loop="hangs-later"}', value: 3}
          - {labels: '{loop="first-pass-hangs"}', value: 9}
          - {labels: '{loop="replica-gone"}', value: 4}
  - name: the wait begins after the Timeout, even if scrapes fail
    interval: 1m
    input_series:
      # This pass was due at 0m and began at 2m.
      - {series: 'plexsphere_background_loop_running{loop="late"}', values: '0x1 1x22'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="late"}', values: '0x24'}
      - {series: 'plexsphere_background_loop_due_timestamp_seconds{loop="late"}', values: '0x24'}
      - {series: 'plexsphere_background_loop_pass_start_timestamp_seconds{loop="late"}', values: '_x2 120x2 stale _ 120x17'}
      - {series: 'plexsphere_background_loop_timeout_seconds{loop="late"}', values: '300x4 stale _ 300x17'}
      - {series: 'plexsphere_background_loop_running{loop="within-timeout"}', values: '1x24'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="within-timeout"}', values: '0x24'}
      - {series: 'plexsphere_background_loop_pass_start_timestamp_seconds{loop="within-timeout"}', values: '0x24'}
      - {series: 'plexsphere_background_loop_timeout_seconds{loop="within-timeout"}', values: '3600x24'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"}[1h]))
        eval_time: 24m
        exp_samples:
          - {labels: '{loop="late"}', value: 3}
  - name: the work already has a ticket
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="failing"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="failing"}', values: '0x16'}
      - {series: 'ALERTS{deployment="prod", loop="failing", alertname="BackgroundLoopFailing", alertstate="firing"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="overdue"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="overdue"}', values: '0x16'}
      - {series: 'ALERTS{deployment="prod", loop="overdue", alertname="BackgroundLoopOverdue", alertstate="firing"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="only-pending"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="only-pending"}', values: '0x16'}
      - {series: 'ALERTS{deployment="prod", loop="only-pending", alertname="BackgroundLoopOverdue", alertstate="pending"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_running{deployment="stage", instance="a", loop="overdue"}', values: '1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", instance="a", loop="overdue"}', values: '0x16'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (count_over_time(ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"}[1h]))
        eval_time: 16m
        exp_samples:
          - {labels: '{deployment="prod", loop="only-pending"}', value: 1}
          - {labels: '{deployment="stage", loop="overdue"}', value: 1}
  - name: a self-paced loop shows the start of its oldest batch
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="hangs"}', values: '1x24'}
      - {series: 'plexsphere_background_loop_pass_start_timestamp_seconds{deployment="prod", instance="a", loop="hangs"}', values: '5x7 stale 5x15'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="hangs-for-20m"}', values: '1x24'}
      - {series: 'plexsphere_background_loop_pass_start_timestamp_seconds{deployment="prod", instance="a", loop="hangs-for-20m"}', values: '5x19 stale'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="parallel"}', values: '1x24'}
      - {series: 'plexsphere_background_loop_pass_start_timestamp_seconds{deployment="prod", instance="a", loop="parallel"}', values: '-300+60x24'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="rare"}', values: '1x24'}
      - {series: 'plexsphere_background_loop_pass_start_timestamp_seconds{deployment="prod", instance="a", loop="rare"}', values: '0 stale _ 180 stale _ 360 stale _ 540 stale _ 720 stale _ 900 stale _ 1080 stale _ 1260 stale _ 1440 stale _'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"}[1h]))
        eval_time: 24m
        exp_samples:
          - {labels: '{loop="hangs"}', value: 6}
          - {labels: '{loop="hangs-for-20m"}', value: 3}
