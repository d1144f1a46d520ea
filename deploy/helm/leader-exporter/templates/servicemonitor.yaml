{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "leader-exporter.name" . }}
  labels: {{- toYaml .Values.serviceMonitor.labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{ include "leader-exporter.labels" . }}
  endpoints:
    - port: http
      {{- include "leader-exporter.endpoint" . | nindent 6 }}
{{- end }}
