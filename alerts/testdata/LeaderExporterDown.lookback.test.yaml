rule_files: [../../deploy/prometheus/background-leader.rules.yaml]
evaluation_interval: 15m
tests:
  - name: an exporter without replicas is forgotten after six hours
    interval: 15m
    input_series:
      - {series: 'leader_lock_up{deployment="prod", target="main"}', values: '1 stale'}
    promql_expr_test:
      - expr: sum by (deployment, election) (ALERTS{alertname="LeaderExporterDown", alertstate="firing"})
        eval_time: 5h45m
        exp_samples: [{labels: '{deployment="prod"}', value: 1}]
      - expr: ALERTS{alertname="LeaderExporterDown", alertstate="firing"}
        eval_time: 6h15m
        exp_samples: []
