{{- if .Values.history.size }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "leader-exporter.name" . }}
  labels: {{ include "leader-exporter.labels" . }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.history.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ .Values.history.size }}}
{{- end }}
