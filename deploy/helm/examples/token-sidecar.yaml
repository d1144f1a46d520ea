# A sidecar keeps a fresh token in a file, and the exporter uses it as its password. This needs Kubernetes 1.29.
config:
  targets:
    - name: default
      dsn_file: /run/secrets/leader-exporter/dsn
      password_file: /tokens/password
      labels: {deployment: "$(POD_NAMESPACE)/api"}
extraVolumes: [{name: tokens, emptyDir: {medium: Memory}}]
extraVolumeMounts: [{name: tokens, mountPath: /tokens, readOnly: true}]
initContainers:
  - name: token
    image: registry.example.com/token-writer:1.0.0
    restartPolicy: Always
    # The exporter exits if the file is missing at its start. Kubernetes starts it only after this probe has passed.
    startupProbe:
      exec: {command: [test, -s, /tokens/password]}
      periodSeconds: 1
      failureThreshold: 120
    volumeMounts: [{name: tokens, mountPath: /tokens}]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
