rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: a replica leads and the lock is free
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 50s, alertname: BackgroundLeaderPhantom, exp_alerts: []}
      - eval_time: 55s
        alertname: BackgroundLeaderPhantom
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: A replica of deployment prod claims to lead without the lock.
              description: For at least 55s, 1 replica of deployment prod has claimed to lead, but no session has held the lock. Either a second replica can become leader at any moment, or the exporter watches the wrong database.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderPhantom.md
  - name: one replica leads and the lock is free
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: one leader, and the lock is held
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderPhantom, exp_alerts: []}
  - name: no replica leads and the lock is free
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderPhantom, exp_alerts: []}
  - name: the exporter does not know the holder
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderPhantom, exp_alerts: []}
  - name: the lock is held in one of two databases
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="old", lock="background-leader", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderPhantom, exp_alerts: []}
  - name: another lock is held, and the leader's is free
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="migrations", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: two deployments, one of which has a leader without the lock
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="d"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="stage"}', value: 1}
  - name: the exporter was scraped before the new leader acquired the lock
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x5 0x9 1x60'}
    alert_rule_test:
      - {eval_time: 75s, alertname: BackgroundLeaderPhantom, exp_alerts: []}
      - {eval_time: 5m, alertname: BackgroundLeaderPhantom, exp_alerts: []}
  - name: two Prometheus servers in one store fire one alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", replica="r1"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", replica="r2"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b", replica="r1"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b", replica="r2"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", replica="r1"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", replica="r2"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: 'T23: three elections of one deployment, each with a leader on another replica'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="c"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="d"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="b"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", election="", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", election="billing", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", election="mail", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderPhantom, exp_alerts: []}
  - name: 'T23: a replica leads one of two elections without the lock'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", election="", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", election="billing", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod", election="billing"}', value: 1}
  - name: a single failed scrape does not resolve the alert, but a new value does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x20 stale _x4 1x20 0x30'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 115s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 235s
        exp_samples: []
  - name: the alert ends soon after the series
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x20 stale'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 135s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 145s
        exp_samples: []
  - name: a single failed scrape of the exporter does not resolve the alert, but its end does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x20 stale _x4 0x20 stale'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 260s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 275s
        exp_samples: []
  - name: the claims come from short terms, until one lasts
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x50'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '0x50'}
      - {series: 'leader_lock_term_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '39x11 40x38'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"}[1h])
        eval_time: 3m
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderPhantom", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
