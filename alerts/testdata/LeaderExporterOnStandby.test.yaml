rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: a hot standby
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: LeaderExporterOnStandby, exp_alerts: []}
      - eval_time: 65s
        alertname: LeaderExporterOnStandby
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, target: main}
            exp_annotations:
              summary: The exporter watches a hot standby of deployment prod.
              description: For at least 1m5s, leader_lock_database_in_recovery has been 1 for target main, deployment prod. A standby does not show the locks of the primary, so nothing verifies who leads.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterOnStandby.md
  - name: a primary
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterOnStandby, exp_alerts: []}
  - name: the server is promoted
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x12 0x60'}
    alert_rule_test:
      - {eval_time: 65s, alertname: LeaderExporterOnStandby, exp_alerts: []}
      - {eval_time: 5m, alertname: LeaderExporterOnStandby, exp_alerts: []}
  - name: the server does not respond
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterOnStandby, exp_alerts: []}
  - name: one of two servers, and one of two deployments
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="other", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="stage", target="main", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
  - name: two exporters fire one alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp2"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
  - name: a single failed scrape does not resolve the alert, but a new value does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x20 stale _x4 1x20 0x30'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 115s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 235s
        exp_samples: []
  - name: the alert ends soon after the series
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x20 stale'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 135s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 145s
        exp_samples: []
  - name: no replica leads, which is another alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="b"}', values: '1x80'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterOnStandby, exp_alerts: []}
  - name: a single failed scrape of the leader does not resolve the alert, but the end of the replicas does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x30 stale _x5 1x10 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main", instance="exp"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 180s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 230s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 270s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 280s
        exp_samples: []
  - name: no replica was ever scraped
    interval: 15s
    input_series:
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main"}', values: '1x50'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: planned downtime, which ends after two minutes
    interval: 15s
    input_series:
      - {series: 'leader_lock_database_in_recovery{deployment="prod", target="main"}', values: '1x50'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x8 0x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"}[1h])
        eval_time: 225s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterOnStandby", alertstate="firing"})
        eval_time: 270s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
