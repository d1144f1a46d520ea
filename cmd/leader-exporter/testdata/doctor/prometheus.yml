global:
  scrape_interval: 1s
  evaluation_interval: 1s
  external_labels: {cluster: lab, replica: a, zone: b, severity: ignored}
rule_files: ["$RULES", "$OWN_RULES"]
alerting:
  alertmanagers: [{static_configs: [{targets: [$GATE]}]}]
  alert_relabel_configs:
    - {source_labels: [namespace, cluster], separator: "@", target_label: owner}
    - {action: labeldrop, regex: replica}
    - {target_label: zone, replacement: ""}
    - {source_labels: [team], regex: "", target_label: team, replacement: none}
    - {source_labels: [severity], regex: "", action: drop}
    - {source_labels: [deployment], regex: discarded, action: drop}
scrape_configs:
  - job_name: api
    relabel_configs: &shop [{target_label: namespace, replacement: shop}]
    metric_relabel_configs: [{source_labels: [deployment], regex: dropped, action: drop}]
    params: {token: [s3cret]}
    static_configs:
      - {targets: &healthy [$LEADER, $STANDBY], labels: {deployment: good}}
      - {targets: *healthy, labels: {deployment: good, election: billing}}
      - {targets: *healthy, labels: {deployment: replicas-only}}
      - {targets: *healthy, labels: {deployment: "odd\e[2J\n\u009b"}}
      - {targets: *healthy, labels: {deployment: unselected}}
      - {targets: *healthy, labels: {deployment: unrouted}}
      - {targets: *healthy, labels: {deployment: discarded}}
      - {targets: *healthy, labels: {deployment: silenced}}
      - {targets: *healthy, labels: {deployment: timed}}
      - {targets: *healthy, labels: {deployment: delayed}}
      - {targets: *healthy, labels: {deployment: grouped}}
      - {targets: [$CACHE, $STANDBY], labels: {deployment: cached}}
      - {targets: *healthy, labels: {deployment: sql}}
      - {targets: *healthy, labels: {deployment: inhibited}}
      - {targets: *healthy, labels: {deployment: wrong-database}}
      - {targets: *healthy, labels: {deployment: no-database}}
      - {targets: *healthy, labels: {deployment: on-standby}}
      - {targets: *healthy, labels: {deployment: two-databases}}
      - {targets: *healthy, labels: {deployment: exporter-on-each-server}}
      - {targets: *healthy, labels: {deployment: two-exporters}}
      - {targets: *healthy, labels: {deployment: two-targets}}
      - {targets: *healthy, labels: {deployment: with-standby}}
      - {targets: *healthy, labels: {deployment: idle-database}}
      - {targets: *healthy, labels: {deployment: idle-server}}
      - {targets: [$LEADER], labels: {deployment: merged, instance: one, pod: a}}
      - {targets: [$STANDBY], labels: {deployment: merged, instance: one, pod: b}}
      - {targets: [$STANDBY], labels: {deployment: sum-zero}}
      - {targets: [$LEADER, $SECOND], labels: {deployment: sum-two}}
      - {targets: [$LEADER, $DOWN], labels: {deployment: wrong-port}}
      - {targets: [$LEADER, $STANDBY, $DOWN]}
      - {targets: [$DOWN], labels: {deployment: exporter-only}}
      - {targets: [$DOWN], labels: {deployment: planned}}
      - {targets: [$DROPPED], labels: {deployment: dropped}}
      - {targets: [$BALANCER], labels: {deployment: balanced}}
      - {targets: [$RELAY], labels: {deployment: relayed}}
  - {job_name: collector, honor_labels: true, relabel_configs: *shop, static_configs: [{targets: [$OTEL]}]}
  - job_name: new-job
    relabel_configs: *shop
    metric_relabel_configs: [{target_label: job, replacement: renamed}]
    static_configs: [{targets: *healthy, labels: {deployment: new-job}}]
  - job_name: new-instance
    relabel_configs: *shop
    metric_relabel_configs: [{source_labels: [instance, job], target_label: instance}]
    static_configs: [{targets: *healthy, labels: {deployment: new-instance}}]
  - job_name: stripped
    relabel_configs: *shop
    metric_relabel_configs: [{action: labeldrop, regex: instance}]
    static_configs: [{targets: [$LEADER, $SECOND], labels: {deployment: no-instance}}]
  - job_name: addressed
    relabel_configs: *shop
    metric_relabel_configs: [{source_labels: [target], regex: o1|o2, action: keep}]
    static_configs: [{targets: [$EXPORTER], labels: {deployment: own-server-addr, server_addr: eu}}]
  - job_name: again
    static_configs: [{targets: *healthy, labels: {deployment: good}}]
  - job_name: exporter
    relabel_configs: *shop
    static_configs: [{targets: [$EXPORTER, $ANOTHER_EXPORTER]}]
  # The files in deploy/exporters give only these metrics.
  - job_name: sql
    relabel_configs: *shop
    metric_relabel_configs:
      - {source_labels: [__name__, target], regex: "leader_lock_(up|held|holder_info);a", action: keep}
    static_configs:
      - {targets: [$EXPORTER], labels: {deployment: sql}}
