# Metrics and alerts for a Prometheus that selects the label release=kube-prometheus-stack.
config:
  targets:
    - name: default
      dsn_file: /run/secrets/leader-exporter/dsn
      # If your replicas run in another namespace than the exporter, write theirs in both labels.
      labels: {deployment: "$(POD_NAMESPACE)/api", namespace: "$(POD_NAMESPACE)"}
serviceMonitor:
  enabled: true
  labels: {release: kube-prometheus-stack}
  interval: 15s
  # Keeps the target's namespace label. A page gets that namespace when Prometheus remembers no replica.
  endpoint: {honorLabels: true}
prometheusRule:
  enabled: true # in one release only: the rules cover all namespaces, except in OpenShift
  additionalRuleLabels: {team: platform}
  labels: {release: kube-prometheus-stack}
  # To link each alert to its dashboard:
  # additionalRuleAnnotations:
  #   dashboard_url: https://grafana.example/d/plexsphere-leader-deployment?var-deployment={{ urlquery $labels.deployment }}
