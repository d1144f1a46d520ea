# A proxy beside the exporter logs in to a cloud database as the pod's service account. The connection string in the
# Secret names the proxy's socket: host=/sockets dbname=app user=leader-exporter
serviceAccount:
  create: true
  annotations: {iam.gke.io/gcp-service-account: leader-exporter@example.iam.gserviceaccount.com}
podLabels: {database-client: "true"}
podAnnotations: {linkerd.io/inject: disabled}
extraEnvs: [{name: PGCONNECT_TIMEOUT, value: "5"}]
extraVolumes: [{name: sockets, emptyDir: {}}]
extraVolumeMounts: [{name: sockets, mountPath: /sockets}]
# As a native sidecar, the proxy starts before the exporter and stops after it. This needs Kubernetes 1.29.
initContainers:
  - name: proxy
    image: registry.example.com/database-proxy:1.0.0
    restartPolicy: Always
    volumeMounts: [{name: sockets, mountPath: /sockets}]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
