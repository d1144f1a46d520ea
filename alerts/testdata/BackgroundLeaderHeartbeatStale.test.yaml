# A count of ALERTS is the number of evaluations at which the alert has fired.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: the text names the election and the holder of its lock
    interval: 1m
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '26x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", election="billing", target="main", datname="app", lock="background-leader"}', values: '26x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", application_name="shop-api/api-7d9f-x2x", usename="u"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", election="billing", target="main", datname="app", lock="background-leader", application_name="billing", usename="u"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="migrations", application_name="another"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="old", lock="background-leader", application_name="another"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="second", datname="app", lock="background-leader", application_name="another"}', values: '1x5'}
      - {series: 'leader_lock_holder_info{deployment="stage", target="main", datname="app", lock="background-leader", application_name="another"}', values: '1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: BackgroundLeaderHeartbeatStale, exp_alerts: []}
      - eval_time: 5m
        alertname: BackgroundLeaderHeartbeatStale
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, election: billing, target: main, datname: app}
            exp_annotations:
              summary: The session that holds the leader lock of deployment prod, election billing sends no heartbeats.
              description: The session that holds the lock in database app of target main, deployment prod, election billing, sent its last heartbeat 26s ago. Its heartbeat has been overdue for at least 5m. No other replica can take over while it keeps the lock. The lock is held by billing, user u.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderHeartbeatStale.md
          - exp_labels: {severity: warning, deployment: prod, target: main, datname: app}
            exp_annotations:
              summary: The session that holds the leader lock of deployment prod sends no heartbeats.
              description: The session that holds the lock in database app of target main, deployment prod, sent its last heartbeat 26s ago. Its heartbeat has been overdue for at least 5m. No other replica can take over while it keeps the lock. The lock is held by shop-api/api-7d9f-x2x, user u.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderHeartbeatStale.md
  - name: one alert for each database, whatever the number of exporters, and none for another lock
    interval: 1m
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '26x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp2"}', values: '26x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="old", lock="background-leader"}', values: '26x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="other", datname="app", lock="background-leader"}', values: '26x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="stage", target="main", datname="app", lock="background-leader"}', values: '26x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="healthy", target="main", datname="app", lock="background-leader"}', values: '25x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="healthy", target="main", datname="app", lock="migrations"}', values: '26x5'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"}[1h]))
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 3}
          - {labels: '{deployment="stage"}', value: 1}
  - name: a failed scrape does not resolve the alert, but a new value or the end of the series does
    interval: 1m
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="repaired", lock="background-leader"}', values: '26x6 stale 26x1 1x2'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="gone", lock="background-leader"}', values: '26x6 stale'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="brief", lock="background-leader"}', values: '26x3 1x8'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"}[1h]))
        eval_time: 12m
        exp_samples:
          - {labels: '{deployment="repaired"}', value: 5}
          - {labels: '{deployment="gone"}', value: 4}
  - name: the exporter knows that the holder of this lock leads without heartbeats
    interval: 1m
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="led", lock="background-leader"}', values: '30x12'}
      - {series: 'leader_lock_led{deployment="led", lock="background-leader"}', values: '1x3 stale 1x7'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="no-longer-led", lock="background-leader"}', values: '30x12'}
      - {series: 'leader_lock_led{deployment="no-longer-led", lock="background-leader"}', values: '1x2 stale'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="others-led", lock="background-leader"}', values: '30x12'}
      - {series: 'leader_lock_led{deployment="others-led", lock="background-leader"}', values: '0x12'}
      - {series: 'leader_lock_led{deployment="others-led", lock="migrations"}', values: '1x12'}
      - {series: 'leader_lock_led{deployment="others-led", election="billing", lock="background-leader"}', values: '1x12'}
      - {series: 'leader_lock_led{deployment="others-led", target="other", lock="background-leader"}', values: '1x12'}
      - {series: 'leader_lock_led{deployment="others-led", datname="old", lock="background-leader"}', values: '1x12'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"}[1h]))
        eval_time: 12m
        exp_samples:
          - {labels: '{deployment="no-longer-led"}', value: 3}
          - {labels: '{deployment="others-led"}', value: 8}
  - name: the page and planned downtime mute the alert while they last
    interval: 1m
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="leaderless", lock="background-leader"}', values: '30x12'}
      - {series: 'plexsphere_background_leader{deployment="leaderless", instance="a"}', values: '0x12'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="page-ends", lock="background-leader"}', values: '30x12'}
      - {series: 'ALERTS{deployment="page-ends", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x4 stale'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="page-pending", lock="background-leader"}', values: '30x12'}
      - {series: 'ALERTS{deployment="page-pending", alertname="BackgroundLeaderMissing", alertstate="pending"}', values: '1x12'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="downtime-ends", lock="background-leader"}', values: '30x12'}
      - {series: 'background_leader_planned_downtime{deployment="downtime-ends"}', values: '1x4 0x7'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"}[1h]))
        eval_time: 12m
        exp_samples:
          - {labels: '{deployment="page-ends"}', value: 3}
          - {labels: '{deployment="page-pending"}', value: 8}
          - {labels: '{deployment="downtime-ends"}', value: 3}
  - name: the page for another database mutes nothing
    interval: 1m
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="all-page", datname="app", lock="background-leader"}', values: '30x5'}
      - {series: 'ALERTS{deployment="all-page", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="its-database-pages", datname="app", lock="background-leader"}', values: '30x5'}
      - {series: 'ALERTS{deployment="its-database-pages", datname="app", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x5'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="another-database-pages", datname="app", lock="background-leader"}', values: '30x5'}
      - {series: 'ALERTS{deployment="another-database-pages", datname="preview", alertname="BackgroundLeaderMissing", alertstate="firing"}', values: '1x5'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{deployment="another-database-pages"}', value: 1}]
