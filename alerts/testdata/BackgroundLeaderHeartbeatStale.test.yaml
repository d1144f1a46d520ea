rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: the holder has sent no statement for too long
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '26x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", application_name="shop-api/api-7d9f-x2x", usename="u", client_addr=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp", application_name="another", usename="u", client_addr=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="migrations", instance="exp", application_name="another", usename="u", client_addr=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="old", lock="background-leader", instance="exp", application_name="another", usename="u", client_addr=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="second", datname="app", lock="background-leader", instance="exp", application_name="another", usename="u", client_addr=""}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 50s, alertname: BackgroundLeaderHeartbeatStale, exp_alerts: []}
      - eval_time: 55s
        alertname: BackgroundLeaderHeartbeatStale
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, target: main, datname: app}
            exp_annotations:
              summary: The session that holds the leader lock of deployment prod sends no heartbeats.
              description: The session that holds the lock in database app of target main, deployment prod, sent its last heartbeat 26s ago. Its heartbeat has been overdue for at least 55s. The server should have ended the session. The lock is held by shop-api/api-7d9f-x2x, user u.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderHeartbeatStale.md
  - name: the holder's last statement is as old as allowed
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '25x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderHeartbeatStale, exp_alerts: []}
  - name: the server terminates an orphaned session after four check intervals
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1 5 10 15 20 21x3 1x20'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderHeartbeatStale, exp_alerts: []}
  - name: the holder of another lock sends no statements
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="migrations", instance="exp"}', values: '1+5x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderHeartbeatStale, exp_alerts: []}
  - name: two databases and two targets
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '30x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="old", lock="background-leader", instance="exp"}', values: '30x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="other", datname="app", lock="background-leader", instance="exp"}', values: '30x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp"}', values: '30x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="third", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
          - {labels: '{deployment="prod", target="main", datname="old"}', value: 1}
          - {labels: '{deployment="prod", target="other", datname="app"}', value: 1}
          - {labels: '{deployment="stage", target="main", datname="app"}', value: 1}
  - name: two exporters fire one alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '30x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp2"}', values: '31x80'}
    promql_expr_test:
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
  - name: 'T23: the alert names the election and the holder of its lock'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", election="", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", election="billing", instance="exp"}', values: '26x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", election="", instance="exp", application_name="shop", usename="u", client_addr=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", election="billing", instance="exp", application_name="psql", usename="u", client_addr=""}', values: '1x80'}
    alert_rule_test:
      - eval_time: 55s
        alertname: BackgroundLeaderHeartbeatStale
        exp_alerts:
          - exp_labels: {severity: warning, deployment: prod, election: billing, target: main, datname: app}
            exp_annotations:
              summary: The session that holds the leader lock of deployment prod, election billing sends no heartbeats.
              description: The session that holds the lock in database app of target main, deployment prod, election billing, sent its last heartbeat 26s ago. Its heartbeat has been overdue for at least 55s. The server should have ended the session. The lock is held by psql, user u.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderHeartbeatStale.md
  - name: psql holds the lock, so no replica leads
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '26x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderHeartbeatStale, exp_alerts: []}
  - name: a single failed scrape does not resolve the alert, but a new value does
    interval: 5s
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '26x20 stale _x4 26x20 0x30'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 115s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 235s
        exp_samples: []
  - name: the alert ends soon after the series
    interval: 5s
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '26x20 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 135s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 145s
        exp_samples: []
  - name: a single failed scrape of the leader does not resolve the alert, but its end does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x20 stale _x4 1x20 stale'}
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '26x80'}
    promql_expr_test:
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 260s
        exp_samples:
          - {labels: '{deployment="prod", target="main", datname="app"}', value: 1}
      - expr: sum by (deployment, target, datname) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 275s
        exp_samples: []
  - name: no replica was ever scraped
    interval: 15s
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '30x50'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: planned downtime, which ends after two minutes
    interval: 15s
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '30x50'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x8 0x41'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"}[1h])
        eval_time: 225s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 270s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: the leader of this lock sends no heartbeats
    interval: 15s
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '30x50'}
      - {series: 'leader_lock_led{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '1x50'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"}[1h])
        eval_time: 2m
        exp_samples: []
  - name: only another lock has a leader
    interval: 15s
    input_series:
      - {series: 'leader_lock_holder_heartbeat_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '30x50'}
      - {series: 'leader_lock_led{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '0x50'}
      - {series: 'leader_lock_led{deployment="prod", target="main", datname="app", lock="other"}', values: '1x50'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderHeartbeatStale", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
