# An exporter that has restarted without a server sends leader_lock_up, but no series of its locks.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: the page outlasts the restart
    interval: 59s # so that no sample lies on the edge of a range
    input_series:
      - {series: 'leader_lock_terms_total{deployment="restarted", election="mail", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="restarted", election="mail", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="restarted", election="mail", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="restarted", instance="x", target="main"}', values: '1 0x19'}
      # It is away for nine minutes, or for good.
      - {series: 'leader_lock_terms_total{deployment="rebooted", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="rebooted", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="rebooted", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="rebooted", instance="x", target="main"}', values: '1 0 stale _x8 0x9'}
      - {series: 'leader_lock_terms_total{deployment="gone", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="gone", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="gone", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="gone", instance="x", target="main"}', values: '1 0 stale'}
      - {series: 'leader_lock_terms_total{deployment="gone-while-healthy", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="gone-while-healthy", instance="x", target="main", datname="app", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="gone-while-healthy", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="gone-while-healthy", instance="x", target="main"}', values: '1x1 stale'}
      # The old process last saw a leader. The new one has another address.
      - {series: 'leader_lock_terms_total{deployment="moved", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="moved", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led{deployment="moved", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="moved", instance="x", target="main"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="moved", instance="y", target="main"}', values: '_x1 0x5 stale _ 0x11'}
      - {series: 'leader_lock_terms_total{deployment="a-target-answers", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="a-target-answers", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led{deployment="a-target-answers", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="a-target-answers", instance="x", target="main"}', values: '1 0x19'}
      - {series: 'leader_lock_up{deployment="a-target-answers", instance="x", target="b"}', values: '1x20'}
      - {series: 'leader_lock_terms_total{deployment="replica-leads", election="mail", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="replica-leads", election="mail", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led{deployment="replica-leads", election="mail", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="replica-leads", instance="x", target="main"}', values: '1 0x19'}
      - {series: 'plexsphere_background_leader{deployment="replica-leads", instance="a"}', values: '1x20'}
      - {series: 'leader_lock_terms_total{deployment="other-lock", instance="x", target="main", datname="app", lock="migrations"}', values: '1x1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="other-lock", instance="x", target="main", datname="app", lock="migrations"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="other-lock", instance="x", target="main", datname="app", lock="migrations"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="other-lock", instance="x", target="main"}', values: '1 0x19'}
      # The exporter still has series of another lock, so it no longer watches this one. One scrape in three succeeds.
      - {series: 'leader_lock_terms_total{deployment="retired", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="retired", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_led{deployment="retired", instance="x", target="main", datname="app", lock="background-leader"}', values: '1 stale'}
      - {series: 'leader_lock_terms_total{deployment="retired", instance="x", target="main", datname="app", lock="migrations"}', values: '1x1 stale _ 1 stale _ 1 stale _ 1 stale _ 1 stale _ 1 stale _ 1'}
      - {series: 'leader_lock_led_seconds_total{deployment="retired", instance="x", target="main", datname="app", lock="migrations"}', values: '1x1 stale _ 1 stale _ 1 stale _ 1 stale _ 1 stale _ 1 stale _ 1'}
      - {series: 'leader_lock_led{deployment="retired", instance="x", target="main", datname="app", lock="migrations"}', values: '1 stale'}
      - {series: 'leader_lock_up{deployment="retired", instance="x", target="main"}', values: '1 0 stale _ 0 stale _ 0 stale _ 0 stale _ 0 stale _ 0 stale _ 0'}
    promql_expr_test:
      - expr: sum by (deployment, election, datname) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 19m30s
        exp_samples:
          - {labels: '{deployment="restarted", election="mail"}', value: 17}
          - {labels: '{deployment="rebooted"}', value: 17}
          - {labels: '{deployment="gone"}', value: 8}
          - {labels: '{deployment="moved"}', value: 15}
  - name: no replica is scraped
    interval: 1m
    input_series:
      - {series: 'leader_lock_terms_total{deployment="prod", instance="x", target="main", datname="app", lock="background-leader"}', values: '7 stale'}
      - {series: 'leader_lock_led_seconds_total{deployment="prod", instance="x", target="main", datname="app", lock="background-leader"}', values: '7 stale'}
      - {series: 'leader_lock_up{deployment="prod", instance="x", target="main"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 4m
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, deployment: prod}
            exp_annotations:
              summary: No leader is seen for deployment prod.
              description: 'For at least 2m, no leader has been seen for deployment prod. Replicas that Prometheus scrapes: 0.'
              runbook_url: https://github.com/plexsphere/leader-exporter/blob/main/docs/runbooks/BackgroundLeaderMissing.md
