rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: the exporter saw a gap between two scrapes
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 6x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 131x41'}
    alert_rule_test:
      - eval_time: 135s
        alertname: BackgroundLeaderGap
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod}
            exp_annotations:
              summary: The background work of deployment prod had no leader for a while.
              description: For at least 6s, no replica of deployment prod led. That is the longest recent gap, and it has ended. A healthy handover takes at most one check interval.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderGap.md
    promql_expr_test:
      - expr: ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}
        eval_time: 2m
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="gap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: a named election
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader", election="mail"}', values: '0x8 6x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader", election="mail"}', values: '0x8 131x41'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{deployment="prod", election="mail"}', value: 1}]
  - name: another lock
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="other"}', values: '0x8 6x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="other"}', values: '0x8 131x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the longest healthy handover
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 127.5x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 5.5x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 128x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the exporter restarts right after the gap
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 6 0x40'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 131 0x40'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: two gaps close together are one alert
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 9x7 6x33'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 131x7 250x33'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: max(max_over_time(background_leader:unpaged_gap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 9}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="gap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 2}]
  - name: the replicas saw a gap
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 135s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: max(max_over_time(background_leader:unpaged_gap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 8}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="gap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: replicas and two exporters saw one gap, at different scrapes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 6x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 131x41'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader", instance="second"}', values: '0x9 7x40'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader", instance="second"}', values: '0x9 132x40'}
    promql_expr_test:
      - expr: max(max_over_time(background_leader:unpaged_gap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 8}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="gap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: sum(sum_over_time(background_leader:new_episode:seconds{witness="replicas"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 8}]
  - name: the database's clock is an hour ahead, and the same replica leads again
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 6x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 131x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '3600+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '3000x8 3730x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '3600+15x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="1"}', values: '_x9 3000x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="1"}', values: '_x9 3722x41'}
    promql_expr_test:
      - expr: max(max_over_time(background_leader:unpaged_gap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 8}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="gap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: a healthy handover follows before the next scrape
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 134x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="c"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="c"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="c", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="c", ago="0"}', values: '_x9 133x41'}
    promql_expr_test:
      - expr: max(max_over_time(background_leader:unpaged_gap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 8}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="gap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: a replica has vanished, which may have led in between
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x8 stale'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="c"}', values: '0+15x8 stale'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="c"}', values: '-1000x8 stale'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: a replica vanished long before
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x3 stale'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="c"}', values: '0+15x3 stale'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="c"}', values: '-1000x3 stale'}
    promql_expr_test:
      - expr: max(max_over_time(background_leader:unpaged_gap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 8}]
  - name: a replica has restarted, and may have forgotten a term
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="c"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="c"}', values: '-1000x8 129x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the leader in between is scraped late
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x8 _ 0x40'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="c"}', values: '0+15x8 _ 150+15x40'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="c"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="c", ago="0"}', values: '_x10 123x40'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="c", ago="0"}', values: '_x10 129x40'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: a replica does not publish its terms
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 122x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x50'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the leader exited after its last scrape
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 stale'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x8 stale'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x8 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x8 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 130x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: planned downtime
    interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 6x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 131x41'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x5 0x44'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the gap has paged
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1 0x12 1x36'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x13 200x36'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x13 205x36'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 10m
        exp_samples: []
  - name: the page was resolved before Alertmanager sent it
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1 0x7 1x41'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x8 125x41'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x8 130x41'}
    promql_expr_test:
      - expr: sum(count_over_time(ALERTS{severity="critical", alertstate="firing"}[1h]))
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: another gap some minutes after a page
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1 0x12 1x36'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x13 200x11 6x24'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x13 205x11 385x24'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 375s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 390s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: another gap soon after a page
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1 0x12 1x36'}
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x13 200x1 6x34'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x13 205x1 235x34'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"}[1h])
        eval_time: 225s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderGap", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
