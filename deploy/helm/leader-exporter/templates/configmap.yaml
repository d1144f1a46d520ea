{{- range .Values.config.targets }}
{{- if regexMatch "://[^/?@]*:[^@]*@|password\\s*=" (toString .dsn) }}
{{- fail (printf "config.targets: the dsn of %s contains a password; use dsn_file or password_file" .name) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "leader-exporter.name" . }}
  labels: {{ include "leader-exporter.labels" . }}
data:
  config.yaml: |
    {{- include "leader-exporter.config" . | nindent 4 }}
