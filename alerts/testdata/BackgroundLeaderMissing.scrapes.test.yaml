# The scrapes of an exporter fail from the second minute on. Its series up lacks the label deployment.
rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 1m
tests:
  - name: the only exporter
    interval: 59s # so that no sample lies on the edge of a range
    input_series:
      - {series: 'leader_lock_terms_total{deployment="dead", instance="a", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="dead", instance="a", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="dead", instance="a", target="main"}', values: '1x1 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="dead", instance="a", target="main"}', values: '0x1 stale'}
      - {series: 'up{instance="a"}', values: '1x1 0x18'}
      - {series: 'leader_lock_terms_total{deployment="repaired", instance="b", target="main", lock="background-leader"}', values: '1x1 stale _x13 1x4'}
      - {series: 'leader_lock_led{deployment="repaired", instance="b", target="main", lock="background-leader"}', values: '1x1 stale _x13 1x4'}
      - {series: 'leader_lock_up{deployment="repaired", instance="b", target="main"}', values: '1x1 stale _x13 1x4'}
      - {series: 'up{instance="b"}', values: '1x1 0x13 1x4'}
      - {series: 'leader_lock_terms_total{deployment="target-removed", instance="c", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="target-removed", instance="c", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="target-removed", instance="c", target="main"}', values: '1x1 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="target-removed", instance="c", target="main"}', values: '0x1 stale'}
      - {series: 'up{instance="c"}', values: '1x1 0x5 stale'}
      # The exporter no longer watches the first deployment. Later, it reboots.
      - {series: 'leader_lock_terms_total{deployment="retired", instance="d", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="retired", instance="d", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="retired", instance="d", target="main"}', values: '1x1 stale'}
      - {series: 'leader_lock_terms_total{deployment="rebooted", instance="d", target="main", lock="background-leader"}', values: '1x11 stale _x5 1x2'}
      - {series: 'leader_lock_led{deployment="rebooted", instance="d", target="main", lock="background-leader"}', values: '1x11 stale _x5 1x2'}
      - {series: 'leader_lock_up{deployment="rebooted", instance="d", target="main"}', values: '1x11 stale _x5 1x2'}
      - {series: 'up{instance="d"}', values: '1x11 0x5 1x2'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 19m30s
        exp_samples:
          - {labels: '{deployment="dead"}', value: 7} # from 13m
          - {labels: '{deployment="repaired"}', value: 3} # until 15m
  - name: a second exporter watches a hot standby
    interval: 59s
    input_series:
      - {series: 'leader_lock_terms_total{deployment="no-failover", instance="a", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="no-failover", instance="a", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="no-failover", instance="a", target="main"}', values: '1x1 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="no-failover", instance="a", target="main"}', values: '0x1 stale'}
      - {series: 'up{instance="a"}', values: '1x1 0x18'}
      - {series: 'leader_lock_up{deployment="no-failover", instance="b", target="main"}', values: '1x20'}
      - {series: 'leader_lock_database_in_recovery{deployment="no-failover", instance="b", target="main"}', values: '1x20'}
      - {series: 'leader_lock_terms_total{deployment="standby-reboots", instance="c", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="standby-reboots", instance="c", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="standby-reboots", instance="c", target="main"}', values: '1x1 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="standby-reboots", instance="c", target="main"}', values: '0x1 stale'}
      - {series: 'up{instance="c"}', values: '1x1 0x18'}
      - {series: 'leader_lock_up{deployment="standby-reboots", instance="d", target="main"}', values: '1x11 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="standby-reboots", instance="d", target="main"}', values: '1x11 stale'}
      # The exporter returns, but its server does not.
      - {series: 'leader_lock_terms_total{deployment="no-server", instance="e", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="no-server", instance="e", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="no-server", instance="e", target="main"}', values: '1x1 stale _x2 0x15'}
      - {series: 'leader_lock_database_in_recovery{deployment="no-server", instance="e", target="main"}', values: '0x1 stale'}
      - {series: 'leader_lock_up{deployment="no-server", instance="f", target="main"}', values: '1x20'}
      - {series: 'leader_lock_database_in_recovery{deployment="no-server", instance="f", target="main"}', values: '1x20'}
      # The standby is promoted. Later, it reboots.
      - {series: 'leader_lock_terms_total{deployment="failover", instance="g", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_led{deployment="failover", instance="g", target="main", lock="background-leader"}', values: '1x1 stale'}
      - {series: 'leader_lock_up{deployment="failover", instance="g", target="main"}', values: '1x1 stale'}
      - {series: 'leader_lock_database_in_recovery{deployment="failover", instance="g", target="main"}', values: '0x1 stale'}
      - {series: 'up{instance="g"}', values: '1x1 0x18'}
      - {series: 'leader_lock_terms_total{deployment="failover", instance="h", target="second", lock="background-leader"}', values: '_x4 1x7 stale _x5 1x2'}
      - {series: 'leader_lock_led{deployment="failover", instance="h", target="second", lock="background-leader"}', values: '_x4 1x7 stale _x5 1x2'}
      - {series: 'leader_lock_up{deployment="failover", instance="h", target="second"}', values: '1x11 stale _x5 1x2'}
      - {series: 'leader_lock_database_in_recovery{deployment="failover", instance="h", target="second"}', values: '1x3 0x7 stale _x5 0x2'}
      - {series: 'leader_lock_terms_total{deployment="primary-reboots", instance="i", target="main", lock="background-leader"}', values: '1x1 stale _x7 1x10'}
      - {series: 'leader_lock_led{deployment="primary-reboots", instance="i", target="main", lock="background-leader"}', values: '1x1 stale _x7 1x10'}
      - {series: 'leader_lock_up{deployment="primary-reboots", instance="i", target="main"}', values: '1x1 stale _x7 1x10'}
      - {series: 'leader_lock_database_in_recovery{deployment="primary-reboots", instance="i", target="main"}', values: '0x1 stale _x7 0x10'}
      - {series: 'up{instance="i"}', values: '1x1 0x7 1x10'}
      - {series: 'leader_lock_up{deployment="primary-reboots", instance="j", target="main"}', values: '1x20'}
      - {series: 'leader_lock_database_in_recovery{deployment="primary-reboots", instance="j", target="main"}', values: '1x20'}
    promql_expr_test:
      - expr: sum by (deployment) (count_over_time(ALERTS{alertname="BackgroundLeaderMissing", alertstate="firing"}[1d]))
        eval_time: 19m30s
        exp_samples:
          - {labels: '{deployment="no-failover"}', value: 7}
          - {labels: '{deployment="standby-reboots"}', value: 7}
          - {labels: '{deployment="no-server"}', value: 13} # from 7m
