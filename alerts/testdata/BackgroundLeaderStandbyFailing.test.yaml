# A standby makes 12 attempts in a minute.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: two of three standby replicas have a wrong password, with two Prometheus servers in one store
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x12'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="a"}', values: '7x12'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b", replica="r1"}', values: '0+12x12'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b", replica="r2"}', values: '0+12x12'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="c"}', values: '0+7x12'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="d"}', values: '0+6x12'}
    alert_rule_test:
      - {eval_time: 7m, alertname: BackgroundLeaderStandbyFailing, exp_alerts: []}
      - eval_time: 8m
        alertname: BackgroundLeaderStandbyFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod}
            exp_annotations:
              summary: Standby replicas of deployment prod cannot get the leader lock.
              description: For at least 5m, most attempts to get the leader lock have failed on 2 of the replicas of deployment prod. Such a replica cannot take over when the leader stops. Its log says why.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderStandbyFailing.md
  - name: several deployments and elections
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x16'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0x16'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="a"}', values: '1x16'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", election="mail", instance="b"}', values: '0+12x16'}
      # This has an alert of its own.
      - {series: 'plexsphere_background_leader{deployment="nobody-leads", instance="a"}', values: '0x16'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="nobody-leads", instance="a"}', values: '0+12x16'}
      - {series: 'plexsphere_background_leader{deployment="database-down-for-5m", instance="a"}', values: '1x2 0x4 1x8'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="database-down-for-5m", instance="b"}', values: '0x1 0+12x5 60x8'}
      - {series: 'plexsphere_background_leader{deployment="password-corrected", instance="a"}', values: '1x16'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="password-corrected", instance="b"}', values: '0+12x10 120x5'}
      # One scrape fails at 9m, and the last one is at 13m.
      - {series: 'plexsphere_background_leader{deployment="leader-vanishes", instance="a"}', values: '1x8 stale 1x3 stale'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="leader-vanishes", instance="b"}', values: '0+12x16'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing", deployment=~"nobody.*|database.*"}[1h])
        eval_time: 16m
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{deployment="prod", election="mail"}', value: 1}
          - {labels: '{deployment="password-corrected"}', value: 1}
          - {labels: '{deployment="leader-vanishes"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{deployment="prod", election="mail"}', value: 1}
          - {labels: '{deployment="leader-vanishes"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 16m
        exp_samples: [{labels: '{deployment="prod", election="mail"}', value: 1}]
  - name: a scrape meets a short gap
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x8 0 1'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0+12x10'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: one port serves a sum of 2
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '2x10'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0+12x10'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
