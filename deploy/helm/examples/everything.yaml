# All features together, on nodes for monitoring and with an image from a registry of your own.
config:
  poll_interval: 2s
  targets:
    - name: default
      dsn_file: /run/secrets/leader-exporter/dsn
      labels: {deployment: "$(POD_NAMESPACE)/api"}
      locks:
        - election: nightly-import # with name in place of election, the rules would ignore the lock
          key: "7022349876123456789" # in quotes, because Helm rounds large numbers
          check_interval: none # the leader keeps the lock, and sends no regular statement
secrets: [leader-exporter, leader-exporter-web]
args: [--web.config.file=/run/secrets/leader-exporter-web/web.yml, --log.format=json]
history: {size: 1Gi}
image: {repository: registry.example.com/leader-exporter, tag: 1.2.3}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
pod:
  imagePullSecrets: [{name: registry}]
  nodeSelector: {pool: monitoring}
  tolerations: [{key: pool, operator: Equal, value: monitoring, effect: NoSchedule}]
  priorityClassName: monitoring
serviceMonitor:
  enabled: true
  endpoint: {scheme: https, tlsConfig: {insecureSkipVerify: true}}
prometheusRule: {enabled: true}
dashboards: {enabled: true}
networkPolicy: {enabled: true}
