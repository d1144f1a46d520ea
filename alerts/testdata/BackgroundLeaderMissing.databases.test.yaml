# Deployments with several databases. The one named shop has a leader, unless the story says otherwise.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: each database that has lost its leader pages
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="lost", election="mail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="lost", election="mail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="lost", election="mail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="lost", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1 0x9'}
      - {series: 'leader_lock_terms_total{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", election="mail", instance="x", target="main", datname="accounts", lock="migrations"}', values: '1x10'}
      # Its name leads in another election.
      - {series: 'leader_lock_terms_total{deployment="lost", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="lost", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="lost", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="dropped", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1 0x1 stale'}
      - {series: 'leader_lock_terms_total{deployment="server-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="server-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="server-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="server-down", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="server-down", instance="x", target="b", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="server-down", instance="x", target="b", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="server-down", instance="x", target="b", datname="accounts", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="server-down", instance="x", target="b"}', values: '1 0x9'}
      - {series: 'leader_lock_terms_total{deployment="other-lock-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="other-lock-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="other-lock-down", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="other-lock-down", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="other-lock-down", instance="x", target="b", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="other-lock-down", instance="x", target="b", datname="accounts", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="other-lock-down", instance="x", target="c", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="other-lock-down", instance="x", target="c", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="other-lock-down", instance="x", target="b"}', values: '0x10'}
      - {series: 'leader_lock_up{deployment="other-lock-down", instance="x", target="c"}', values: '1x10'}
      # The exporter y misses two scrapes.
      - {series: 'leader_lock_terms_total{deployment="failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="failed-scrape", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_led_seconds_total{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_led{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '0x3 stale _ 0x4'}
      - {series: 'leader_lock_up{deployment="failed-scrape", instance="y", target="main"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_led{deployment="failed-scrape", instance="y", target="main", datname="accounts", lock="migrations"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_terms_total{deployment="down-and-failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="down-and-failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="down-and-failed-scrape", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="down-and-failed-scrape", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="down-and-failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_led_seconds_total{deployment="down-and-failed-scrape", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x3 stale _ 1x4'}
      - {series: 'leader_lock_up{deployment="down-and-failed-scrape", instance="y", target="main"}', values: '0x3 stale _ 0x4'}
      - {series: 'leader_lock_terms_total{deployment="replica-leads", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="replica-leads", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="replica-leads", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="replica-leads", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="replica-leads", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="replica-leads", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="replica-leads", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'plexsphere_background_leader{deployment="replica-leads", instance="a"}', values: '1x10'}
    promql_expr_test:
      - expr: sum by (deployment, election, datname) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 10m
        exp_samples:
          - {labels: '{deployment="lost", election="mail", datname="accounts"}', value: 8}
          - {labels: '{deployment="server-down", datname="accounts"}', value: 8}
          - {labels: '{deployment="failed-scrape", datname="accounts"}', value: 9}
          - {labels: '{deployment="down-and-failed-scrape", datname="accounts"}', value: 9}
  - name: a database has its own page only if it has had a leader, and another one has too
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="psql", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="psql", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="psql", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="psql", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="psql", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="psql", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="psql", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="psql", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="psql", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="psql", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="psql", instance="x", target="main", datname="postgres", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="psql", instance="x", target="main", datname="postgres", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="psql", instance="x", target="main", datname="postgres", lock="migrations"}', values: '0x10'}
      # Neither a copy, an unused database, another lock nor another election is a second database.
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="old", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", instance="x", target="old", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="old", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="main", datname="dropped", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", instance="x", target="main", datname="dropped", lock="background-leader"}', values: '0 stale'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="main", datname="dropped", lock="background-leader"}', values: '0 stale'}
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="main", datname="shop", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", instance="x", target="main", datname="shop", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="main", datname="shop", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="single", election="mail", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", election="mail", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="single", election="mail", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="single", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="all-fail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="all-fail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="all-fail", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1 0x9'}
      - {series: 'leader_lock_terms_total{deployment="all-fail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="all-fail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="all-fail", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1 0x9'}
      - {series: 'leader_lock_up{deployment="all-fail", instance="x", target="main"}', values: '1x10'}
      # If no database has a leader, it does not matter whether one has had a holder.
      - {series: 'leader_lock_terms_total{deployment="none-ever-led", instance="x", target="main", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="none-ever-led", instance="x", target="main", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="none-ever-led", instance="x", target="main", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="none-ever-led", instance="x", target="main", datname="shop", lock="migrations"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="none-ever-led", instance="x", target="main"}', values: '1x10'}
      # With databases: ["*"], the exporter forgets a dropped database.
      - {series: 'leader_lock_terms_total{deployment="shop-is-dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="shop-is-dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led{deployment="shop-is-dropped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_terms_total{deployment="shop-is-dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="shop-is-dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="shop-is-dropped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_up{deployment="shop-is-dropped", instance="x", target="main"}', values: '1x10'}
    promql_expr_test:
      - expr: sum by (deployment, election, datname) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 9m30s
        exp_samples:
          - {labels: '{deployment="single"}', value: 8}
          - {labels: '{deployment="all-fail"}', value: 7}
          - {labels: '{deployment="all-fail", datname="shop"}', value: 7}
          - {labels: '{deployment="all-fail", datname="accounts"}', value: 7}
          - {labels: '{deployment="none-ever-led"}', value: 8}
          - {labels: '{deployment="shop-is-dropped"}', value: 5}
          - {labels: '{deployment="shop-is-dropped", datname="accounts"}', value: 8}
  - name: the text names no holder and no server of another database
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="prod", instance="x", target="main", datname="shop", application_name="shop-api", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="prod", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="old", datname="shop", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="orders", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="main", datname="orders", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="prod", instance="x", target="main", datname="orders", application_name="psql", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="prod", instance="y", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="b", datname="billing", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="b", datname="billing", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="prod", instance="x", target="b"}', values: '0x10'}
      - {series: 'leader_exporter_poll_failures_total{deployment="prod", instance="x", target="b", reason="auth"}', values: '0+12x10'}
      # The replicas do not say which database is theirs.
      - {series: 'leader_lock_terms_total{deployment="scraped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="scraped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="scraped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_held{deployment="scraped", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="scraped", instance="x", target="main", datname="shop", application_name="shop-api", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="scraped", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="scraped", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'plexsphere_background_leader{deployment="scraped", instance="a"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="frozen", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="frozen", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="frozen", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_held{deployment="frozen", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_holder_info{deployment="frozen", instance="x", target="main", datname="shop", application_name="shop-api", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_up{deployment="frozen", instance="x", target="main"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="frozen", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="frozen", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_led{deployment="frozen", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="frozen", instance="x", target="main", datname="postgres", lock="background-leader"}', values: '0x10'}
      - {series: 'plexsphere_background_leader{deployment="frozen", instance="a"}', values: '0x10'}
      - {series: 'leader_lock_terms_total{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
      - {series: 'leader_lock_held{deployment="single", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 2m
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: scraped}
            exp_annotations:
              summary: No leader is seen for deployment scraped.
              description: 'For at least 2m, no leader has been seen for deployment scraped. Replicas that Prometheus scrapes: 1. Database accounts: The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: frozen}
            exp_annotations:
              summary: No leader is seen for deployment frozen.
              description: 'For at least 2m, no leader has been seen for deployment frozen. Replicas that Prometheus scrapes: 1. Database shop: The lock is held by shop-api.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: single}
            exp_annotations:
              summary: No leader is seen for deployment single.
              description: 'For at least 2m, no leader has been seen for deployment single. Replicas that Prometheus scrapes: 0. The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: prod, datname: orders}
            exp_annotations:
              summary: No leader is seen in database orders of deployment prod.
              description: 'For at least 2m, no leader has been seen in database orders of deployment prod. The lock is held by psql.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: prod, datname: accounts}
            exp_annotations:
              summary: No leader is seen in database accounts of deployment prod.
              description: 'For at least 2m, no leader has been seen in database accounts of deployment prod. The lock is free.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
          - exp_labels: {severity: critical, deployment: prod, datname: billing}
            exp_annotations:
              summary: No leader is seen in database billing of deployment prod.
              description: 'For at least 2m, no leader has been seen in database billing of deployment prod. The exporter cannot ask the database (reason: auth).'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
  - name: planned downtime of one database
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1+60x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="shop", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1x10'}
      - {series: 'leader_lock_led{deployment="prod", instance="x", target="main", datname="accounts", lock="background-leader"}', values: '1 0x9'}
      - {series: 'leader_lock_up{deployment="prod", instance="x", target="main"}', values: '1x10'}
      - {series: 'background_leader_planned_downtime{deployment="prod"}', values: '1x1 0x8'}
    promql_expr_test:
      - expr: sum by (datname) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 10m
        exp_samples: [{labels: '{datname="accounts"}', value: 5}]
