# The recording rules: the share of time with exactly one leader, and the episodes that have just ended.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: exactly one leader
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="replaced", instance="a"}', values: '1x2 stale'}
      - {series: 'plexsphere_background_leader{deployment="replaced", instance="b"}', values: '_x3 1x5'}
      - {series: 'plexsphere_background_leader{deployment="planned", instance="a"}', values: '1x1 0x3 1x2'}
      - {series: 'background_leader_planned_downtime{deployment="planned"}', values: '0x1 1x3 0x2'}
      - {series: 'plexsphere_background_leader{deployment="two-then-none", instance="a"}', values: '1x4 0x3'}
      - {series: 'plexsphere_background_leader{deployment="two-then-none", instance="b"}', values: '1x4 0x3'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="b"}', values: '1x1 stale'}
      - {series: 'leader_lock_terms_total{deployment="prod", election="mail", lock="background-leader"}', values: '1x8'}
    promql_expr_test:
      - expr: background_leader:exactly_one:bool
        eval_time: 3m
        exp_samples:
          - {labels: 'background_leader:exactly_one:bool{deployment="replaced"}', value: 1}
          - {labels: 'background_leader:exactly_one:bool{deployment="two-then-none"}', value: 0}
          - {labels: 'background_leader:exactly_one:bool{deployment="prod"}', value: 1}
          - {labels: 'background_leader:exactly_one:bool{deployment="prod", election="mail"}', value: 1}
      - expr: background_leader:exactly_one:bool
        eval_time: 8m
        exp_samples:
          - {labels: 'background_leader:exactly_one:bool{deployment="replaced"}', value: 1}
          - {labels: 'background_leader:exactly_one:bool{deployment="planned"}', value: 1}
          - {labels: 'background_leader:exactly_one:bool{deployment="two-then-none"}', value: 0}
          - {labels: 'background_leader:exactly_one:bool{deployment="prod"}', value: 1}
          - {labels: 'background_leader:exactly_one:bool{deployment="prod", election="mail"}', value: 0} # for as long as BackgroundLeaderMissing fires
      - expr: avg_over_time(background_leader:exactly_one:bool{deployment=~"replaced|planned"}[1h])
        eval_time: 8m
        exp_samples:
          - {labels: '{deployment="replaced"}', value: 1}
          - {labels: '{deployment="planned"}', value: 1}
  - name: the replicas see a gap, an overlap and a healthy handover
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="gap", election="mail", instance="a"}', values: '0+60x7'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="gap", election="mail", instance="a", ago="0"}', values: '-500x7'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="gap", election="mail", instance="a", ago="0"}', values: '0+60x2 122x4'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="gap", election="mail", instance="b", ago="0"}', values: '_x3 130.02x4'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="overlap", instance="a"}', values: '0+60x7'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="overlap", instance="a", ago="0"}', values: '-500x7'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="overlap", instance="a", ago="0"}', values: '0+60x2 128.02x4'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="overlap", instance="b", ago="0"}', values: '_x3 122x4'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="overlap", instance="b", ago="0"}', values: '_x3 180+60x4'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="healthy", instance="a"}', values: '0+60x7'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="healthy", instance="a", ago="0"}', values: '-500x7'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="healthy", instance="a", ago="0"}', values: '0+60x2 122x4'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="healthy", instance="b", ago="0"}', values: '_x3 127.5x4'}
    promql_expr_test:
      - expr: background_leader:recent_gap:seconds
        eval_time: 3m
        exp_samples:
          - {labels: 'background_leader:recent_gap:seconds{deployment="gap", election="mail"}', value: 8}
          - {labels: 'background_leader:recent_gap:seconds{deployment="overlap"}', value: 0}
          - {labels: 'background_leader:recent_gap:seconds{deployment="healthy"}', value: 0}
      - expr: background_leader:recent_overlap:seconds
        eval_time: 3m
        exp_samples:
          - {labels: 'background_leader:recent_overlap:seconds{deployment="gap", election="mail"}', value: 0}
          - {labels: 'background_leader:recent_overlap:seconds{deployment="overlap"}', value: 6}
          - {labels: 'background_leader:recent_overlap:seconds{deployment="healthy"}', value: 0}
      - expr: resets(background_leader:recent_gap:bool[1h]) > 0
        eval_time: 7m
        exp_samples: [{labels: '{deployment="gap", election="mail"}', value: 1}]
      - expr: resets(background_leader:recent_overlap:seconds[1h]) > 0
        eval_time: 7m
        exp_samples: [{labels: '{deployment="overlap"}', value: 1}]
  - name: a gap that has paged counts too, up to 45 minutes
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="44m", instance="a"}', values: '0+60x3'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="44m", instance="a"}', values: '-2460x3'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="44m", instance="a", ago="0"}', values: '_x3 180'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="44m", instance="a", ago="1"}', values: '-9000x9'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="45m", instance="a"}', values: '0+60x3'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="45m", instance="a"}', values: '-2520x3'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="45m", instance="a", ago="0"}', values: '_x3 180'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="45m", instance="a", ago="1"}', values: '-9000x9'}
    promql_expr_test:
      - expr: background_leader:recent_gap:seconds
        eval_time: 3m
        exp_samples:
          - {labels: 'background_leader:recent_gap:seconds{deployment="44m"}', value: 2640}
          - {labels: 'background_leader:recent_gap:seconds{deployment="45m"}', value: 0}
  - name: only the exporter sees gaps
    interval: 1m
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="prod", lock="background-leader"}', values: '0x2 6x4'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="prod", lock="background-leader"}', values: '0x2 131x4'}
      - {series: 'leader_lock_last_gap_seconds{deployment="healthy", lock="background-leader"}', values: '0x2 5.5x4'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="healthy", lock="background-leader"}', values: '0x2 131x4'}
      - {series: 'leader_lock_last_gap_seconds{deployment="healthy", lock="migrations"}', values: '0x2 6x4'}
      - {series: 'leader_lock_last_gap_end_timestamp_seconds{deployment="healthy", lock="migrations"}', values: '0x2 131x4'}
    promql_expr_test:
      - expr: sum_over_time(background_leader:recent_gap:bool[1h])
        eval_time: 7m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 3} # minutes
          - {labels: '{deployment="healthy"}', value: 0}
  - name: one port serves the sum of its workers
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="short-overlap", instance="a"}', values: '1x2 2 1x2'}
      - {series: 'plexsphere_background_leader{deployment="two", instance="a"}', values: '1 2x5'}
    promql_expr_test:
      - expr: sum_over_time(background_leader:exactly_one:bool[1h])
        eval_time: 6m
        exp_samples:
          - {labels: '{deployment="short-overlap"}', value: 7} # all minutes
          - {labels: '{deployment="two"}', value: 3}
