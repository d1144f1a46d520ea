rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: an overlap between two scrapes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 128x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 122x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    alert_rule_test:
      - eval_time: 135s
        alertname: BackgroundLeaderOverlap
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod}
            exp_annotations:
              summary: The background work of deployment prod had several leaders for a while.
              description: For at least 6s, several replicas of deployment prod led at the same time. That is the longest recent overlap, and it has ended. Unguarded work may have run twice.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderOverlap.md
    promql_expr_test:
      - expr: ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}
        eval_time: 2m
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="overlap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: a short overlap
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 127.5x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 122x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the old leader leads again before the next scrape
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x8 134x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="1"}', values: '_x9 -500x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="1"}', values: '_x9 131x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 122x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 133x41'}
    promql_expr_test:
      - expr: max(max_over_time(background_leader:unpaged_overlap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 9}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="overlap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: the old leader is killed during the overlap
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x9 stale'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x9 stale'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x9 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x9 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x9 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 122x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: max(max_over_time(background_leader:unpaged_overlap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 13}]
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="overlap"}[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: the overlap lasts, pages, and ends
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x20 0x29'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x20 302x29'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 122x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}[1h])
        eval_time: 10m
        exp_samples: []
      - expr: sum(sum_over_time(background_leader:new_episodes:count{kind="overlap"}[1h]))
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 1}]
  - name: after a failover, the old leader still has the old server's clock
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '60+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '60+15x8 181x41'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x8 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 122x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: the label instance of the leader changes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 stale'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x8 stale'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x8 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '-500x8 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x8 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '_x9 1x41'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="b"}', values: '_x9 135+15x41'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="b"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 -500x41'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="b", ago="0"}', values: '_x9 135+15x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
  - name: replicas with only the gauge overlap for four scrapes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="a"}', values: '1x12 0x37'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="b"}', values: '0x8 1x41'}
    promql_expr_test:
      - expr: ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}
        eval_time: 3m
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"})
        eval_time: 195s
        exp_samples: [{labels: '{deployment="prod", election="mail"}', value: 1}]
      - expr: max(max_over_time(background_leader:unpaged_overlap:seconds[1h]))
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 15}]
  - name: two scrapes of the gauge prove no overlap
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x10 0x39'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '_x9 1x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderOverlap", alertstate="firing"}[1h])
        eval_time: 6m
        exp_samples: []
