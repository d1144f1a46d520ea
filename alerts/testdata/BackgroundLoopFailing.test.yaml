# A count of ALERTS is the number of evaluations at which the alert has fired.
# Each case begins at time 0, so a negative timestamp lies before it.
# loops_test.go has the stories that take hours or days.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: every pass of one loop fails in one deployment
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", loop="sweep", result="error"}', values: '0+4x11'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", loop="sweep", result="ok"}', values: '0x11'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", loop="other", result="error"}', values: '0x11'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="prod", loop="other", result="ok"}', values: '0+9x11'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", loop="sweep", result="error"}', values: '0x11'}
      - {series: 'plexsphere_background_loop_ticks_total{deployment="stage", loop="sweep", result="ok"}', values: '0+9x11'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", loop="sweep"}', values: '0x11'}
    alert_rule_test:
      - {eval_time: 10m, alertname: BackgroundLoopFailing, exp_alerts: []}
      - eval_time: 11m
        alertname: BackgroundLoopFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, loop: sweep}
            exp_annotations:
              summary: The background loop sweep of deployment prod fails.
              description: The loop sweep of deployment prod has failed. For at least 10m, no pass has succeeded since, or more have failed than succeeded. Read the leader's log first. If it is a scheduled job, `leader-exporter jobs` shows its last error.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLoopFailing.md
  - name: failures of all kinds and replicas are compared with all successes
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{loop="panics-too", result="error"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="panics-too", result="panic"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="panics-too", result="ok"}', values: '0+4x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="fails-on-two", instance="a", result="error"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="fails-on-two", instance="b", result="error"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="fails-on-two", instance="a", result="ok"}', values: '0+4x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-on-two", instance="a", result="error"}', values: '0+4x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-on-two", instance="a", result="ok"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-on-two", instance="b", result="ok"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="two-servers", replica="r1", result="error"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="two-servers", replica="r2", result="error"}', values: '0+3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="two-servers", replica="r1", result="ok"}', values: '0+4x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="two-servers", replica="r2", result="ok"}', values: '0+4x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="standby", result="error"}', values: '3x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="standby", result="ok"}', values: '7x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="cut-short", result="lost"}', values: '0+1x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="cut-short", result="error"}', values: '0x15'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="cut-short", result="ok"}', values: '0x15'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"}[1h]))
        eval_time: 15m
        exp_samples:
          - {labels: '{loop="panics-too"}', value: 5}
          - {labels: '{loop="fails-on-two"}', value: 5}
  - name: the leader's last pass has failed
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x13'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '0x13'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="a", loop="broken"}', values: '1x13'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="a", loop="repaired"}', values: '1x10 0x2'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="a", loop="healthy"}', values: '0x13'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x13'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="b", loop="standby"}', values: '1x13'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="stage", instance="b", loop="no-election"}', values: '1x13'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="gone", loop="rollout"}', values: '1x4 stale'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="a", loop="rollout"}', values: '0x7 1x5'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="prod", instance="gone", loop="removed"}', values: '1x4 stale'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"}[1h]))
        eval_time: 13m
        exp_samples:
          - {labels: '{deployment="prod", loop="broken"}', value: 4}
          - {labels: '{deployment="prod", loop="repaired"}', value: 1}
          - {labels: '{deployment="stage", loop="no-election"}', value: 4}
          - {labels: '{deployment="prod", loop="rollout"}', value: 4}
  - name: a former leader's failure counts for three minutes, or until a pass succeeds
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{instance="a"}', values: '1 0x4'}
      - {series: 'plexsphere_background_loop_consecutive_failures{instance="a", loop="broken"}', values: '1 0x4'}
      - {series: 'plexsphere_background_loop_ticks_total{instance="b", loop="broken", result="ok"}', values: '0x5'}
      - {series: 'plexsphere_background_loop_ticks_total{instance="a", loop="broken", result="lost"}', values: '0 1x4'}
      - {series: 'plexsphere_background_loop_consecutive_failures{instance="a", loop="repaired"}', values: '1 0x4'}
      - {series: 'plexsphere_background_loop_ticks_total{instance="b", loop="repaired", result="ok"}', values: '0 1x4'}
      - {series: 'plexsphere_background_loop_consecutive_failures{instance="a", loop="healthy"}', values: '0x5'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="pending"}[1h]))
        eval_time: 5m
        exp_samples:
          - {labels: '{loop="broken"}', value: 4}
          - {labels: '{loop="repaired"}', value: 1}
  - name: the exporter's verdict is failing
    interval: 1m
    input_series:
      - {series: 'leader_job_state{deployment="prod", loop="broken", schemaname="a", verdict="failing"}', values: '1x13'}
      - {series: 'leader_job_state{deployment="prod", loop="broken", schemaname="b", verdict="ok"}', values: '1x13'}
      - {series: 'leader_job_state{deployment="prod", loop="unread-for-a-while", verdict="failing"}', values: '1x4 stale _x2 1x5'}
      - {series: 'leader_job_state{deployment="prod", loop="repaired", verdict="failing"}', values: '1x10 stale'}
      - {series: 'leader_job_state{deployment="prod", loop="repaired", verdict="ok"}', values: '_x11 1x2'}
      - {series: 'leader_job_state{deployment="prod", loop="paused", verdict="paused"}', values: '1x13'}
      # Both witnesses open one ticket.
      - {series: 'leader_job_state{deployment="stage", loop="both", instance="x", verdict="failing"}', values: '1x13'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="stage", loop="both", instance="a"}', values: '1x13'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"}[1h]))
        eval_time: 13m
        exp_samples:
          - {labels: '{deployment="prod", loop="broken"}', value: 4}
          - {labels: '{deployment="prod", loop="unread-for-a-while"}', value: 4}
          - {labels: '{deployment="prod", loop="repaired"}', value: 1}
          - {labels: '{deployment="stage", loop="both"}', value: 4}
  - name: rare failures, and jobs whose retries succeed
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_loop_ticks_total{loop="fails-every-4m", result="error"}', values: '0 1x3 2x3 3x3 4x3'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="fails-every-4m", result="ok"}', values: '0x16'}
      - {series: 'plexsphere_background_loop_consecutive_failures{loop="fails-every-4m"}', values: '0x16'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-every-4m", result="error"}', values: '0 1x3 2x3 3x3 4x3'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-every-4m", result="ok"}', values: '0 1x3 2x3 3x3 4x3'}
      - {series: 'plexsphere_background_loop_consecutive_failures{loop="succeeds-every-4m"}', values: '0x16'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-in-bursts", result="error"}', values: '0+1x16'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="succeeds-in-bursts", result="ok"}', values: '0 5x3 10x3 15x3 20x3'}
      - {series: 'plexsphere_background_loop_consecutive_failures{loop="succeeds-in-bursts"}', values: '0x16'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="job", result="error"}', values: '0+2x16'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="job", result="ok"}', values: '0+1x16'}
      - {series: 'plexsphere_background_loop_missed_total{loop="job"}', values: '0x3 stale _ 0x10'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="job-becomes-ticker", result="error"}', values: '0+2x16'}
      - {series: 'plexsphere_background_loop_ticks_total{loop="job-becomes-ticker", result="ok"}', values: '0+1x16'}
      - {series: 'plexsphere_background_loop_missed_total{loop="job-becomes-ticker"}', values: '0x2 stale'}
    promql_expr_test:
      - expr: sum by (loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"}[1h]))
        eval_time: 16m
        exp_samples:
          - {labels: '{loop="fails-every-4m"}', value: 6}
          - {labels: '{loop="job-becomes-ticker"}', value: 2}
  - name: no work counts as failing during planned downtime
    interval: 1m
    input_series:
      - {series: 'background_leader_planned_downtime{deployment="down"}', values: '1x10'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="down", loop="sweep"}', values: '1x10'}
      - {series: 'leader_job_state{deployment="down", loop="invoices", verdict="failing"}', values: '1x10'}
      - {series: 'background_leader_planned_downtime{deployment="up"}', values: '0x10'}
      - {series: 'plexsphere_background_loop_consecutive_failures{deployment="up", loop="sweep"}', values: '1x10'}
    promql_expr_test:
      - expr: sum by (deployment, loop) (count_over_time(ALERTS{alertname="BackgroundLoopFailing", alertstate="firing"}[1h]))
        eval_time: 10m
        exp_samples:
          - {labels: '{deployment="up", loop="sweep"}', value: 1}
  - name: another verdict does not count when its series is gone
    interval: 30s
    input_series:
      - {series: 'leader_job_state{loop="invoices", verdict="ok"}', values: '_ 1 stale _x5 1 stale _x6 1 stale _x4 1 stale'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="BackgroundLoopFailing"}[1h])', eval_time: 12m, exp_samples: []}
