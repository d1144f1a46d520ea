rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: a pass does not end
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '5x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundLoopStalled, exp_alerts: []}
      - eval_time: 915s
        alertname: BackgroundLoopStalled
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, instance: a, loop: sweep}
            exp_annotations:
              summary: A pass of the background loop sweep of deployment prod hangs.
              description: For at least 15m, 1 pass of the loop sweep has been running on a, deployment prod, and no pass has ended.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopStalled.md
  - name: a pass does not end, after others that did
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x120'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+1x40 40x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x120'}
    alert_rule_test:
      - {eval_time: 1530s, alertname: BackgroundLoopStalled, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 1575s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
  - name: the first pass does not end
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
  - name: a loop is running at every scrape
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0+1x80'}
    alert_rule_test:
      - {eval_time: 16m, alertname: BackgroundLoopStalled, exp_alerts: []}
      - {eval_time: 20m, alertname: BackgroundLoopStalled, exp_alerts: []}
  - name: all passes of a loop fail
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="error"}', values: '0+1x80'}
    alert_rule_test:
      - {eval_time: 20m, alertname: BackgroundLoopStalled, exp_alerts: []}
  - name: a loop waits for its next tick
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '3x80'}
    alert_rule_test:
      - {eval_time: 20m, alertname: BackgroundLoopStalled, exp_alerts: []}
  - name: a worker without a tick
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 20m, alertname: BackgroundLoopStalled, exp_alerts: []}
  - name: a pass takes ten minutes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '0x3 1x40 0x40'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x43 1x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: BackgroundLoopStalled, exp_alerts: []}
      - {eval_time: 20m, alertname: BackgroundLoopStalled, exp_alerts: []}
  - name: one loop on one replica of one deployment hangs
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '5x80'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="b", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="b", loop="sweep", result="ok"}', values: '0+1x80'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="other"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="other", result="ok"}', values: '0+1x80'}
      - {series: 'plexsphere_background_loop_running{deployment="stage", instance="a", loop="sweep"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", instance="a", loop="sweep", result="ok"}', values: '0+1x80'}
    promql_expr_test:
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
  - name: two Prometheus servers in one store fire one alert
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep", replica="r1"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep", replica="r2"}', values: '1x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok", replica="r1"}', values: '5x80'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok", replica="r2"}', values: '5x80'}
    promql_expr_test:
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
  - name: a single failed scrape does not resolve the alert, but the end of the replica does
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x80 stale _ 1x20 stale'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '5x140'}
    promql_expr_test:
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 1215s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 1230s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 1575s
        exp_samples:
          - {labels: '{deployment="prod", instance="a", loop="sweep"}', value: 1}
      - expr: sum by (deployment, instance, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 1605s
        exp_samples: []
  - name: a pass ignores its time limit
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_loop_running{deployment="prod", instance="a", loop="sweep"}', values: '1x90'}
      - {series: 'plexsphere_background_loop_timeout_seconds{deployment="prod", instance="a", loop="sweep"}', values: '300x90'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", instance="a", loop="sweep", result="ok"}', values: '0x90'}
    alert_rule_test:
      - {eval_time: 1245s, alertname: BackgroundLoopStalled, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, loop) (ALERTS{alertname="BackgroundLoopStalled", alertstate="firing"})
        eval_time: 21m
        exp_samples:
          - {labels: '{deployment="prod", loop="sweep"}', value: 1}
