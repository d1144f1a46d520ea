rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15s
tests:
  - name: 'two of three standby replicas have a wrong password'
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="a"}', values: '7x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0+3x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="c"}', values: '0+2x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="d"}', values: '0+1.5x80'}
    alert_rule_test:
      - {eval_time: 450s, alertname: BackgroundLeaderStandbyFailing, exp_alerts: []}
      - eval_time: 465s
        alertname: BackgroundLeaderStandbyFailing
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod}
            exp_annotations:
              summary: Standby replicas of deployment prod cannot get the leader lock.
              description: For at least 5m, most attempts of 2 replicas of deployment prod to get the leader lock have failed. They cannot take over when the leader stops. Their logs say why.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderStandbyFailing.md
  - name: no replica leads, which has an alert of its own
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="a"}', values: '0+3x80'}
    alert_rule_test:
      - {eval_time: 15m, alertname: BackgroundLeaderStandbyFailing, exp_alerts: []}
  - name: the database was down for five minutes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x10 0x19 1x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0x10 0+3x20 60x80'}
    alert_rule_test:
      - {eval_time: 8m, alertname: BackgroundLeaderStandbyFailing, exp_alerts: []}
      - {eval_time: 12m, alertname: BackgroundLeaderStandbyFailing, exp_alerts: []}
      - {eval_time: 15m, alertname: BackgroundLeaderStandbyFailing, exp_alerts: []}
  - name: the password is corrected
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x120'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0+3x40 120x60'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 13m30s
        exp_samples: []
  - name: a single failed scrape of the leader does not resolve the alert, but its end does
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x40 stale _ 1x20 stale'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b"}', values: '0+3x120'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 10m30s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 16m30s
        exp_samples: []
  - name: two Prometheus servers in one store, two deployments and two elections
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b", replica="r1"}', values: '0+3x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", instance="b", replica="r2"}', values: '0+3x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", election="billing", instance="b"}', values: '0+3x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="prod", election="billing", instance="c"}', values: '0+3x80'}
      - {series: 'plexsphere_background_leader_failed_attempts_total{deployment="stage", instance="b"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderStandbyFailing", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
          - {labels: '{deployment="prod", election="billing"}', value: 1}
