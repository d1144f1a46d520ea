# One port serves the sum of its workers, and each value from 1 up is a claim to lead.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: a sum of 2 is no missing leader, unless no leader lasts
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="only-the-gauge", instance="a"}', values: '2x8'}
      - {series: 'plexsphere_background_leader{deployment="lasting", instance="a"}', values: '2x8'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="lasting", instance="a", ago="0"}', values: '-500x8'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="lasting", instance="a", ago="0"}', values: '0+60x8'}
      - {series: 'plexsphere_background_leader{deployment="crashing", instance="a"}', values: '2x8'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="crashing", instance="a", ago="0"}', values: '-5+60x8'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{deployment="crashing"}', value: 1}]
