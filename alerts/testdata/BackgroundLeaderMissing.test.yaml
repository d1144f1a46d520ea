rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 5s
tests:
  - name: no replica leads and the lock is free, because the role may not use advisory locks
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 65s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 3. The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: psql holds the lock
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", application_name="psql", usename="u", client_addr="10.0.0.7"}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="migrations", instance="exp", application_name="another", usename="u", client_addr=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp", application_name="another", usename="u", client_addr=""}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 65s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 3. The lock is held by psql, user u, from 10.0.0.7.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: a replica waits for a transaction of an earlier leader
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'plexsphere_background_leader_waiting{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader_waiting{deployment="prod", instance="b"}', values: '1x80'}
      - {series: 'plexsphere_background_leader_waiting{deployment="stage", instance="d"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", application_name="api/b", usename="u", client_addr=""}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 65s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 3. The lock is held by api/b, user u. b has the lock, but waits for a transaction of an earlier leader.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: 'the database server is down'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
      - {series: 'leader_lock_up{deployment="prod", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_lock_up{deployment="stage", target="main", instance="exp"}', values: '0x80'}
      - {series: 'leader_exporter_poll_failures_total{deployment="prod", target="main", instance="exp", reason="connect"}', values: '0+1x80'}
      - {series: 'leader_exporter_poll_failures_total{deployment="prod", target="main", instance="exp", reason="auth"}', values: '7x80'}
      - {series: 'leader_exporter_poll_failures_total{deployment="stage", target="main", instance="exp", reason="timeout"}', values: '0+9x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 65s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 3. The exporter cannot ask the database (reason: connect).'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: the leader disappears and no replica follows
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x3 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="c"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 115s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 125s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 2.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: three replicas disappear, with two Prometheus servers in one store
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r1", instance="a"}', values: '0x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r2", instance="a"}', values: '0x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r1", instance="b"}', values: '0x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r2", instance="b"}', values: '0x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r1", instance="c"}', values: '0x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r2", instance="c"}', values: '0x5 stale'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 70s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 0.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: one leader and two standbys, each with a pod label
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", pod="api-1", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", pod="api-2", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", pod="api-3", instance="c"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: a handover takes slightly less than the waiting time
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x10 0x19 1x40'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 3m, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - {eval_time: 110s, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: all replicas are replaced within 100 seconds
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '_x25 1x40'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - {eval_time: 125s, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: the leader cannot be scraped for a while
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x10 stale _x18 1x40'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - {eval_time: 145s, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: two deployments, one of which has no leader
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="d"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: two deployments, one of which disappears
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="stage", instance="d"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: the exporter watches a deployment whose replicas were never scraped
    interval: 5s
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 60s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - eval_time: 65s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 1m5s, no replica of deployment prod has led. Replicas that Prometheus scrapes: 0.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: only the exporter is scraped, and sees that the lock is held until a minute passes
    interval: 5s
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_terms_total{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp", election="mail"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x12 0x68'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="migrations", instance="exp"}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="stage", target="main", datname="app", lock="background-leader", instance="exp", election="mail"}', values: '1x10 0x2 1x68'}
    alert_rule_test:
      - {eval_time: 160s, alertname: BackgroundLeaderMissing, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 170s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: a single failed scrape of the exporter does not resolve the alert, but its removal does
    interval: 5s
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp"}', values: '1x20 stale _x5 1x10 stale'}
    alert_rule_test:
      - {eval_time: 250s, alertname: BackgroundLeaderMissing, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 100s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 120s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 130s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 190s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 205s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: the exporter watches another lock, which belongs to no replicas
    interval: 5s
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="migrations", instance="exp"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: two Prometheus servers in one store, one of which has scraped the handover
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r1", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r2", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r1", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", replica="r2", instance="b"}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: a single failed scrape does not resolve the alert
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x20 stale _x4 0x60'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="b"}', values: '0x20 stale _x4 0x60'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 100s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 105s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 110s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 125s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 130s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: 'the deployment is down on purpose, and then needs time to start'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale _x60 1x40'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '_x6 1x35 stale'}
    alert_rule_test:
      - {eval_time: 200s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - {eval_time: 310s, alertname: BackgroundLeaderMissing, exp_alerts: []}
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: 'the planned downtime is recorded every four minutes'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1 _x47 1 _x47 1 _x47'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[10m])
        eval_time: 10m
        exp_samples: []
  - name: 'another deployment is down on purpose'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x80'}
      - {series: 'background_leader_planned_downtime{deployment="stage"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
  - name: 'the planned downtime has ended, but the deployment does not start'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x10 0x90'}
    alert_rule_test:
      - {eval_time: 170s, alertname: BackgroundLeaderMissing, exp_alerts: []}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 185s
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
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election=""}', values: '1x80'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election="billing"}', values: '1x80'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election="mail"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: 'T23: two of three elections have no leader, and a stranger has the lock of one'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="b"}', values: '0x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="mail", instance="a"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election=""}', values: '1x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election="billing"}', values: '0x80'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election="mail"}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", application_name="shop", usename="u", client_addr="", election=""}', values: '1x80'}
      - {series: 'leader_lock_holder_info{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", application_name="psql", usename="u", client_addr="", election="mail"}', values: '1x80'}
    alert_rule_test:
      - eval_time: 65s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod, election: billing}
            exp_annotations:
              summary: No replica leads the background work of deployment prod, election billing.
              description: 'For at least 1m5s, no replica of deployment prod, election billing has led. Replicas that Prometheus scrapes: 2. The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: prod, election: mail}
            exp_annotations:
              summary: No replica leads the background work of deployment prod, election mail.
              description: 'For at least 1m5s, no replica of deployment prod, election mail has led. Replicas that Prometheus scrapes: 1. The lock is held by psql, user u.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: 'T23: the replicas of one of two elections disappear'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x80'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="b"}', values: '1x5 stale'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election=""}', values: '1x80'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election="billing"}', values: '1x80'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 160s
        exp_samples:
          - {labels: '{deployment="prod", election="billing"}', value: 1}
  - name: 'T23: a service gets an election of its own, and the exporter watches it'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="b"}', values: '_x6 1x80'}
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader", instance="exp", election="billing"}', values: '_x6 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: BackgroundLeaderMissing, exp_alerts: []}
  - name: 'T23: a deployment with two elections disappears'
    interval: 5s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="a"}', values: '1x5 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", election="billing", instance="b"}', values: '0x5 stale'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 160s
        exp_samples:
          - {labels: '{deployment="prod"}', value: 1}
          - {labels: '{deployment="prod", election="billing"}', value: 1}
  - name: only the exporter is scraped, and the holder stops leading after a minute
    interval: 15s
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '1x50'}
      - {series: 'leader_lock_held{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '1x50'}
      - {series: 'leader_lock_led{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '1x4 0x45'}
      - {series: 'leader_lock_led{deployment="prod", target="main", datname="app", lock="other"}', values: '1x50'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1h])
        eval_time: 155s
        exp_samples: []
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 175s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
  - name: the alert stays until a leader survives
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x8 1x41'}
      - {series: 'leader_lock_term_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '_x9 59x7 60x33'}
    alert_rule_test:
      - eval_time: 4m
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: For at least 1m5s, deployment prod had no lasting leader. A new one has begun, and the alert ends when it has lasted 1m.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 250s
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}
        eval_time: 255s
        exp_samples: []
  - name: a young leader does not turn a pending alert into a page
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '0x2 1x47'}
      - {series: 'leader_lock_term_age_seconds{deployment="prod", target="main", datname="app", lock="background-leader"}', values: '_x3 59x47'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1h])
        eval_time: 3m
        exp_samples: []
  - name: every scrape finds a leader, but each one crashes
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '3+15x50'}
    alert_rule_test:
      - eval_time: 95s
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: For at least 1m5s, no leader of deployment prod has lasted 1m. The leaders may keep crashing.
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1h])
        eval_time: 85s
        exp_samples: []
  - name: a replica leads again and again without a crash
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="a"}', values: '1x50'}
      - {series: 'plexsphere_background_leader_clock_timestamp_seconds{deployment="prod", instance="a"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_joined_timestamp_seconds{deployment="prod", instance="a"}', values: '-1000x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '0+15x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="0"}', values: '3+15x50'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="a", ago="1"}', values: '-15+15x50'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="a", ago="1"}', values: '-1+15x50'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1h])
        eval_time: 3m
        exp_samples: []
  - name: each leader crashes, and returns under another name
    interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r1"}', values: '_x1 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r1", ago="0"}', values: '_x1 12 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r1", ago="0"}', values: '_x1 15 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r2"}', values: '_x2 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r2", ago="0"}', values: '_x2 27 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r2", ago="0"}', values: '_x2 30 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r3"}', values: '_x3 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r3", ago="0"}', values: '_x3 42 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r3", ago="0"}', values: '_x3 45 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r4"}', values: '_x4 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r4", ago="0"}', values: '_x4 57 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r4", ago="0"}', values: '_x4 60 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r5"}', values: '_x5 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r5", ago="0"}', values: '_x5 72 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r5", ago="0"}', values: '_x5 75 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r6"}', values: '_x6 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r6", ago="0"}', values: '_x6 87 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r6", ago="0"}', values: '_x6 90 stale'}
      - {series: 'plexsphere_background_leader{deployment="prod", instance="r7"}', values: '_x7 1 stale'}
      - {series: 'plexsphere_background_leader_term_start_timestamp_seconds{deployment="prod", instance="r7", ago="0"}', values: '_x7 102 stale'}
      - {series: 'plexsphere_background_leader_term_end_timestamp_seconds{deployment="prod", instance="r7", ago="0"}', values: '_x7 105 stale'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
