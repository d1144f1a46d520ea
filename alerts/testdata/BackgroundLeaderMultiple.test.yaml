rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: two replicas lead
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 50s, alertname: BackgroundLeaderMultiple, exp_alerts: []}
      - eval_time: 55s
        alertname: BackgroundLeaderMultiple
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: Several replicas lead the background work of deployment prod.
              description: For at least 55s, 2 replicas of deployment prod have claimed to lead at the same time. Background work may run twice.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMultiple.md
  - name: one leader and two standbys, each with a pod label
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", pod="api-1"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b", pod="api-2"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c", pod="api-3"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: no replica leads
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: two deployments with a leader
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="d"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="e"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: two deployments, one of which has two leaders
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="d"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="e"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="f"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="stage"}', value: 1}
  - name: one leader, with two Prometheus servers in one store
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", replica="r1"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", replica="r2"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b", replica="r1"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b", replica="r2"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: one leader scraped by two jobs
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", job="api"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a", job="pods"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: the leader loses power and its last sample is still 1 until a scrape fails
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x15 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x10 1x60'}
    alert_rule_test:
      - {eval_time: 80s, alertname: BackgroundLeaderMultiple, exp_alerts: []}
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: an overlap takes slightly less than the waiting time
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x15 0x60'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x6 1x70'}
    alert_rule_test:
      - {eval_time: 75s, alertname: BackgroundLeaderMultiple, exp_alerts: []}
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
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
      - {eval_time: 5m, alertname: BackgroundLeaderMultiple, exp_alerts: []}
  - name: 'T23: two replicas lead in one of two elections'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="b"}', values: '1x80'}
    alert_rule_test:
      - eval_time: 55s
        alertname: BackgroundLeaderMultiple
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod, election: billing}
            exp_annotations:
              summary: Several replicas lead the background work of deployment prod, election billing.
              description: For at least 55s, 2 replicas of deployment prod, election billing have claimed to lead at the same time. Background work may run twice.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMultiple.md
  - name: a single failed scrape does not resolve the alert, but the end of a claim does
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x20 stale _x4 1x60'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '1x45 0x40'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", application_name="psql", usename="u", client_addr=""}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 225s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 235s
        exp_samples: []
  - name: a replica that has just taken over does not count
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x10 1x70'}
    alert_rule_test:
      - {eval_time: 140s, alertname: BackgroundLeaderMultiple, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 155s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: the claims come from short terms, until one lasts
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x50'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '1x50'}
      - {series: 'leader_lock_term_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '39x11 40x38'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"}[1h])
        eval_time: 3m
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMultiple", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
