# Deployments with several databases. The one named shop always has a leader.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: each database that has lost its leader pages
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="lost", election="mail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", election="mail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="lost", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1 0x9'}
      - {series: 'leader_lock_terms_total{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="migrations"}', values: '1x10'}
      # Its name leads in another election.
      - {series: 'leader_lock_terms_total{deployment="lost", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="never-led", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="never-led", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="never-led", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="never-led", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="never-led", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="never-led", instance="x", target="main", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="never-led", instance="x", target="main", datname="accounts", lock="migrations"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="dropped", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1 0x1 stale'}
      - {series: 'leader_lock_terms_total{deployment="server-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="server-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="server-down", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="server-down", instance="x", target="b", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="server-down", instance="x", target="b", datname="accounts", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="server-down", instance="x", target="b"}', values: '1 0x9'}
      - {series: 'leader_lock_terms_total{deployment="other-lock-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="other-lock-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="other-lock-down", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="other-lock-down", instance="x", target="b", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="other-lock-down", instance="x", target="c", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="other-lock-down", instance="x", target="b"}', values: '0x10'}
      - {series: 'leader_lock_up{deployment="other-lock-down", instance="x", target="c"}', values: '1x10'}
      # The exporter y misses two scrapes.
      - {series: 'leader_lock_terms_total{deployment="failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="failed-scrape", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_led{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '0x3 stale _ 0x4'}
      - {series: 'leader_lock_up{deployment="failed-scrape", instance="y", target="main"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_terms_total{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="migrations"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_led{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="migrations"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_terms_total{deployment="down-and-failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="down-and-failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="down-and-failed-scrape", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="down-and-failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_up{deployment="down-and-failed-scrape", instance="y", target="main"}', values: '0x3 stale _ 0x4'}
      - {series: 'leader_lock_terms_total{deployment="replica-leads", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="replica-leads", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="replica-leads", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="replica-leads", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="replica-leads", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'plexsphere_background_leader{deployment="replica-leads", instance="a"}', values: '1x10'}
      # If no database has a leader, it does not matter whether one has had a holder.
      - {series: 'leader_lock_terms_total{deployment="none-ever-led", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="none-ever-led", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="none-ever-led", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="none-ever-led"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="restart-while-down", lock="background-leader"}', values: '1 0x9'}
      - {series: 'leader_lock_led{deployment="restart-while-down", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="restart-while-down"}', values: '1 0x9'}
    promql_expr_test:
      - expr: sum by (deployment, election) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 10m
        exp_samples:
          - {labels: '{deployment="lost", election="mail"}', value: 8}
          - {labels: '{deployment="server-down"}', value: 8}
          - {labels: '{deployment="failed-scrape"}', value: 9}
          - {labels: '{deployment="down-and-failed-scrape"}', value: 9}
          - {labels: '{deployment="none-ever-led"}', value: 9}
          - {labels: '{deployment="restart-while-down"}', value: 8}
  - name: the text names ten databases at most
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="l", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="l", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="k", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="k", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="j", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="j", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="i", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="i", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="h", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="h", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="g", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="g", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="f", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="f", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="e", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="e", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="d", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="d", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="c", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="c", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="b", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="b", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="a", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="a", lock="background-leader"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 2m
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No replica leads the background work of deployment prod.
              description: 'For at least 2m, no replica of deployment prod has led. Replicas that Prometheus scrapes: 0. Database a has lost its leader. Database b has lost its leader. Database c has lost its leader. Database d has lost its leader. Database e has lost its leader. Database f has lost its leader. Database g has lost its leader. Database h has lost its leader. Database i has lost its leader. Database j has lost its leader. More databases have lost theirs.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: the text names each database that has lost its leader, and no holder of another
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="scraped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="scraped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="scraped", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="scraped", datname="shop", application_name="shop-api", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'plexsphere_background_leader{deployment="scraped", instance="a"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="down", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="down", datname="shop", application_name="shop-api", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="down", instance="x", target="b", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="down", instance="x", target="b"}', values: '0x10'}
      - {series: 'leader_exporter_poll_failures_total{deployment="down", target="b", reason="connect"}', values: '0+12x10'}
      - {series: 'leader_lock_terms_total{deployment="unused", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="prod", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="prod", datname="shop", application_name="shop-api", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="orders", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_holder_info{deployment="prod", datname="orders", application_name="psql", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 2m
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: scraped}
            exp_annotations:
              summary: No replica leads the background work of deployment scraped.
              description: 'For at least 2m, no replica of deployment scraped has led. Replicas that Prometheus scrapes: 1. Database accounts has lost its leader. The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: down}
            exp_annotations:
              summary: A database of deployment down has no leader.
              description: 'For at least 2m, a database of deployment down has had no leader. Database accounts has lost its leader. The exporter cannot ask the database (reason: connect).'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: unused}
            exp_annotations:
              summary: No replica leads the background work of deployment unused.
              description: 'For at least 2m, no replica of deployment unused has led. Replicas that Prometheus scrapes: 0.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: single}
            exp_annotations:
              summary: No replica leads the background work of deployment single.
              description: 'For at least 2m, no replica of deployment single has led. Replicas that Prometheus scrapes: 0. The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: A database of deployment prod has no leader.
              description: 'For at least 2m, a database of deployment prod has had no leader. Database accounts has lost its leader. The lock is free. Database orders has lost its leader. The lock is held by psql.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
