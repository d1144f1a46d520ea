# Loops that run too rarely for the short window, on replicas of older releases.
# A count of ALERTS is the number of evaluations at which the alert has fired.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5m
tests:
  - name: a failure counts for an hour, unless a pass has succeeded within ten minutes
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{loop="hourly", result="error"}', values: '0x1 1x78'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="hourly", result="ok"}', values: '0x80'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeded-before", result="error"}', values: '0x2 1x77'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeded-before", result="ok"}', values: '0x1 1x78'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"}[1d]))
        eval_time: 80m
        exp_samples:
          - {labels: '{loop="hourly"}', value: 10}
          - {labels: '{loop="succeeded-before"}', value: 8}
