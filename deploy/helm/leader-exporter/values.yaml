# With these values, the chart needs one Secret in its namespace:
#
#   kubectl create secret generic leader-exporter --from-literal=dsn='postgres://…?sslmode=verify-full'
#
# Examples for other situations: deploy/helm/examples

# The exporter's configuration file. List more targets to watch more servers. All keys:
# docs/configuration.md#the-exporters-file
config:
  targets:
    - name: default
      dsn_file: /run/secrets/leader-exporter/dsn
      # The alerts compare the exporter with your replicas. If those have a label deployment in Prometheus, set the same
      # one here. Otherwise, an alert says that nobody leads:
      # labels: {deployment: api}

# Existing Secrets. Each of their keys becomes a file: /run/secrets/SECRET/KEY.
secrets: [leader-exporter]

# More flags of the exporter, such as --log.format=json. All flags:
# docs/command-line.md#flags
args: []

# To keep the history of past leaders when the pod stops, set the size of a volume, such as 100Mi.
history:
  size: ""
  storageClassName: "" # default: that of the cluster

# No image is published yet. Build and push your own, and name it here: docs/install.md#kubernetes
image:
  repository: ghcr.io/plexsphere/leader-exporter
  tag: "" # default: the version of the chart

# The exporter uses about 25 MB. With 500 targets, it uses 130 MB.
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 256Mi}

# More fields of the pod: affinity, imagePullSecrets, nodeSelector, priorityClassName, tolerations.
pod: {}

# Lets the Prometheus Operator scrape the exporter. Prometheus ignores the ServiceMonitor unless its
# serviceMonitorSelector matches these labels.
serviceMonitor:
  enabled: false
  labels: {release: kube-prometheus-stack}
  # More fields of the endpoint, such as scheme, tlsConfig and basicAuth. The default interval is 30s, the longest that
  # the rules allow. If you set scrapeTimeout, also set interval, or that of your Prometheus applies.
  endpoint: {}

# The alert rules, for replicas with a check interval of 5s and for scrapes and evaluations every 30s or more often.
# They need the metrics of your replicas too. Prometheus ignores the rules unless its ruleSelector matches these labels.
prometheusRule:
  enabled: false
  labels: {release: kube-prometheus-stack}

# The dashboards, as ConfigMaps for the sidecar of Grafana's chart. The sidecar looks for this label. Unless its
# searchNamespace is ALL, as in kube-prometheus-stack, it looks only in Grafana's namespace.
dashboards:
  enabled: false
  labels: {grafana_dashboard: "1"}

# Allows only these peers to reach the exporter.
networkPolicy:
  enabled: false
  from:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
