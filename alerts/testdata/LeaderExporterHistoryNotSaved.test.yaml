rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: an exporter of several deployments
    interval: 5s
    input_series:
      - {series: 'leader_exporter_history_last_save_successful{instance="exp"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaderExporterHistoryNotSaved
        exp_alerts:
          - exp_labels: {severity: warning, instance: exp}
            exp_annotations:
              summary: An exporter cannot save its history.
              description: For at least 5m, the exporter exp has kept new terms only in memory. It loses them when it stops. Its status page and its log have the reason.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterHistoryNotSaved.md
  - name: a full disk beside a healthy exporter and a rollout, until the exporter is gone
    interval: 5s
    input_series:
      - {series: 'leader_exporter_history_last_save_successful{deployment="prod", instance="exp", job="a"}', values: '0x20 stale _x4 0x40'}
      - {series: 'leader_exporter_history_last_save_successful{deployment="prod", instance="healthy"}', values: '1x80'}
      - {series: 'leader_exporter_history_last_save_successful{deployment="prod", instance="rollout"}', values: '0x50 1x30'}
    alert_rule_test:
      - {eval_time: 4m55s, alertname: LeaderExporterHistoryNotSaved, exp_alerts: []}
      - eval_time: 5m
        alertname: LeaderExporterHistoryNotSaved
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, instance: exp}
            exp_annotations:
              summary: An exporter of deployment prod cannot save its history.
              description: For at least 5m, the exporter exp of deployment prod has kept new terms only in memory. It loses them when it stops. Its status page and its log have the reason.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/LeaderExporterHistoryNotSaved.md
      - {eval_time: 6m15s, alertname: LeaderExporterHistoryNotSaved, exp_alerts: []}
  - name: two exporters with the same address, of which one fails
    interval: 5s
    input_series:
      - {series: 'leader_exporter_history_last_save_successful{instance="exp", job="a"}', values: '0x60'}
      - {series: 'leader_exporter_history_last_save_successful{instance="exp", job="b"}', values: '1x60'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="LeaderExporterHistoryNotSaved", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
