rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: the exporter can no longer be scraped
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="prod", target="main", instance="exp"}', values: '0+5x12 stale'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x12 stale'}
    alert_rule_test:
      - {eval_time: 60s, alertname: LeaderExporterDown, exp_alerts: []}
      - {eval_time: 125s, alertname: LeaderExporterDown, exp_alerts: []}
      - eval_time: 130s
        alertname: LeaderExporterDown
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod}
            exp_annotations:
              summary: No exporter reports on deployment prod.
              description: For at least 1m5s, Prometheus has not scraped an exporter that watches deployment prod. Nothing verifies who leads.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterDown.md
  - name: replicas without an exporter
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: LeaderExporterDown, exp_alerts: []}
      - eval_time: 65s
        alertname: LeaderExporterDown
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod}
            exp_annotations:
              summary: No exporter reports on deployment prod.
              description: For at least 1m5s, Prometheus has not scraped an exporter that watches deployment prod. Nothing verifies who leads.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterDown.md
  - name: the exporter and the replicas disappear together, which is another alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x12 stale'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="prod", target="main", instance="exp"}', values: '0+5x12 stale'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x12 stale'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterDown, exp_alerts: []}
  - name: the exporter's target has been down from the start
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterDown, exp_alerts: []}
  - name: the exporter restarts within a minute
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="prod", target="main", instance="exp"}', values: '0+5x12 stale _x8 110+5x60'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x12 stale _x8 1x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterDown, exp_alerts: []}
  - name: one of two exporters is left
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="prod", target="main", instance="exp"}', values: '0+5x12 stale'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x12 stale'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="prod", target="main", instance="exp2"}', values: '0+5x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp2"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterDown, exp_alerts: []}
  - name: two deployments, one of which is no longer watched
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="d"}', values: '1x80'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="prod", target="main", instance="exp"}', values: '0+5x12 stale'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x12 stale'}
      - {series: 'leader_exporter_last_success_timestamp_seconds{deployment="stage", target="main", instance="exp"}', values: '0+5x80'}
      - {series: 'leader_lock_up{deployment="stage", target="main", instance="exp"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: a single failed scrape of the leader does not resolve the alert, but the end of the replicas does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x30 stale _x5 1x10 stale'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 180s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 230s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 270s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 280s
        exp_samples: []
  - name: no replica leads, which is another alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterDown, exp_alerts: []}
  - name: no replica was ever scraped
    interval: 15s
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main"}', values: '1 stale'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: planned downtime, which ends after two minutes
    interval: 15s
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main"}', values: '1 stale'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x8 0x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="LeaderExporterDown", alertstate="firing"}[1h])
        eval_time: 225s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 270s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
