rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: the server does not respond
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_exporter_poll_failures_total{deployment="prod", target="main", instance="exp", reason="auth"}', values: '0+1x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: LeaderExporterTargetDown, exp_alerts: []}
      - eval_time: 65s
        alertname: LeaderExporterTargetDown
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, target: main}
            exp_annotations:
              summary: The exporter cannot ask the database of deployment prod who leads.
              description: 'For at least 1m5s, leader_lock_up has been 0 for target main, deployment prod. Nothing verifies who leads. The exporter cannot ask the database (reason: auth).'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterTargetDown.md
  - name: the server responds
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterTargetDown, exp_alerts: []}
  - name: the server restarts
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x5 0x12 1x60'}
    alert_rule_test:
      - {eval_time: 90s, alertname: LeaderExporterTargetDown, exp_alerts: []}
      - {eval_time: 5m, alertname: LeaderExporterTargetDown, exp_alerts: []}
  - name: the exporter disappears
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '1x5 stale'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterTargetDown, exp_alerts: []}
  - name: one of two servers, and one of two deployments
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_up{deployment="prod", target="other", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="stage", target="main", instance="exp"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
  - name: one of two exporters cannot reach the server
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp2"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterTargetDown, exp_alerts: []}
  - name: the replicas cannot reach the server either, so none of them leads
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 0x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LeaderExporterTargetDown, exp_alerts: []}
  - name: a single failed scrape does not resolve the alert, but a new value does
    interval: 5s
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x20 stale _x4 0x20 1x30'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 115s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 235s
        exp_samples: []
  - name: the alert ends soon after the series
    interval: 5s
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x20 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 135s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 145s
        exp_samples: []
  - name: a single failed scrape of the leader does not resolve the alert, but its end does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x20 stale _x4 1x20 stale'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 260s
        exp_samples:
          - {labels: '{deployment="prod", target="main"}', value: 1}
      - expr: sum by (deployment, target) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 275s
        exp_samples: []
  - name: the exporter cannot ask two databases, each for another reason
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_exporter_poll_failures_total{deployment="prod", target="main", instance="exp", reason="auth"}', values: '0+1x80'}
      - {series: 'leader_lock_up{deployment="prod", target="other", instance="exp"}', values: '0x80'}
      - {series: 'leader_exporter_poll_failures_total{deployment="prod", target="other", instance="exp", reason="connect"}', values: '0+2x80'}
    alert_rule_test:
      - eval_time: 65s
        alertname: LeaderExporterTargetDown
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, target: main}
            exp_annotations:
              summary: The exporter cannot ask the database of deployment prod who leads.
              description: 'For at least 1m5s, leader_lock_up has been 0 for target main, deployment prod. Nothing verifies who leads. The exporter cannot ask the database (reason: auth).'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterTargetDown.md
          - exp_labels: {severity: warning, deployment: prod, target: other}
            exp_annotations:
              summary: The exporter cannot ask the database of deployment prod who leads.
              description: 'For at least 1m5s, leader_lock_up has been 0 for target other, deployment prod. Nothing verifies who leads. The exporter cannot ask the database (reason: connect).'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterTargetDown.md
  - name: no replica was ever scraped
    interval: 15s
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main"}', values: '0x50'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: planned downtime, which ends after two minutes
    interval: 15s
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main"}', values: '0x50'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x8 0x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"}[1h])
        eval_time: 225s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterTargetDown", alertstate="firing"})
        eval_time: 270s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
