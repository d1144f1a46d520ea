# A count of ALERTS is the number of evaluations at which the alert has fired.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: the text names the election and the holder of its lock
    interval: 1m
    input_series:
      - {series: 'leader_lock_foreign_holder{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="prod", election="billing", target="main", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", application_name="psql", usename="u"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", election="billing", target="main", datname="app", lock="background-leader", application_name="billing", usename="u"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="migrations", application_name="another"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="old", lock="background-leader", application_name="another"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="second", datname="app", lock="background-leader", application_name="another"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="stage", target="main", datname="app", lock="background-leader", application_name="another"}', values: '1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: BackgroundLeaderForeignHolder, exp_alerts: []}
      - eval_time: 5m
        alertname: BackgroundLeaderForeignHolder
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, election: billing, target: main, datname: app}
            exp_annotations:
              summary: An unexpected session holds the lock of deployment prod, election billing.
              description: For at least 5m, 1 session with an unexpected application_name has held the lock in database app of target main, deployment prod, election billing. It may belong to a renamed replica or to another program. Or the exporter watches the wrong database. The lock is held by billing, user u.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderForeignHolder.md
          - exp_labels: {severity: warning, deployment: prod, target: main, datname: app}
            exp_annotations:
              summary: An unexpected session holds the lock of deployment prod.
              description: For at least 5m, 1 session with an unexpected application_name has held the lock in database app of target main, deployment prod. It may belong to a renamed replica or to another program. Or the exporter watches the wrong database. The lock is held by psql, user u.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderForeignHolder.md
  - name: one alert for each database, whatever the number of exporters, and none for another lock
    interval: 1m
    input_series:
      - {series: 'leader_lock_foreign_holder{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp2"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="prod", target="main", datname="old", lock="background-leader"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="prod", target="other", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="stage", target="main", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="healthy", target="main", datname="app", lock="background-leader"}', values: '0x5'}
      - {series: 'leader_lock_foreign_holder{deployment="healthy", target="main", datname="app", lock="migrations"}', values: '1x5'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderForeignHolder", alertstate="firing"}[1h]))
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 3}
          - {labels: '{deployment="stage"}', value: 1}
  - name: a failed scrape does not resolve the alert, but a new value or the end of the series does
    interval: 1m
    input_series:
      - {series: 'leader_lock_foreign_holder{deployment="repaired", lock="background-leader"}', values: '1x6 stale 1x1 0x2'}
      - {series: 'leader_lock_foreign_holder{deployment="gone", lock="background-leader"}', values: '1x6 stale'}
      - {series: 'leader_lock_foreign_holder{deployment="brief", lock="background-leader"}', values: '1x3 0x8'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderForeignHolder", alertstate="firing"}[1h]))
        eval_time: 12m
        exp_samples:
          - {labels: '{deployment="repaired"}', value: 5}
          - {labels: '{deployment="gone"}', value: 4}
  - name: the page and planned downtime mute the alert while they last
    interval: 1m
    input_series:
      - {series: 'leader_lock_foreign_holder{deployment="leaderless", lock="background-leader"}', values: '1x12'}
      - {series: 'plexsphere_background_leader{deployment="leaderless", instance="a"}', values: '0x12'}
      - {series: 'leader_lock_foreign_holder{deployment="page-ends", lock="background-leader"}', values: '1x12'}
      - {series: 'ALERTS{deployment="page-ends", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x4 stale'}
      - {series: 'leader_lock_foreign_holder{deployment="page-pending", lock="background-leader"}', values: '1x12'}
      - {series: 'ALERTS{deployment="page-pending", alertname="BackgroundLeaderMissing", alertstate="pending"}', values: '1x12'}
      - {series: 'leader_lock_foreign_holder{deployment="downtime-ends", lock="background-leader"}', values: '1x12'}
      - {series: 'background_leader_planned_downtime{deployment="downtime-ends"}', values: '1x4 0x7'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderForeignHolder", alertstate="firing"}[1h]))
        eval_time: 12m
        exp_samples:
          - {labels: '{deployment="page-ends"}', value: 3}
          - {labels: '{deployment="page-pending"}', value: 8}
          - {labels: '{deployment="downtime-ends"}', value: 3}
  - name: the page for another database mutes nothing
    interval: 1m
    input_series:
      - {series: 'leader_lock_foreign_holder{deployment="all-page", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'ALERTS{deployment="all-page", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="its-database-pages", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'ALERTS{deployment="its-database-pages", datname="app", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x5'}
      - {series: 'leader_lock_foreign_holder{deployment="another-database-pages", datname="app", lock="background-leader"}', values: '1x5'}
      - {series: 'ALERTS{deployment="another-database-pages", datname="preview", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x5'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderForeignHolder", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{deployment="another-database-pages"}', value: 1}]
