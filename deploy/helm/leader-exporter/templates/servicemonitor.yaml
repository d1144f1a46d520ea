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
      {{- $endpoint := .Values.serviceMonitor.endpoint | default dict }}
      {{- /* The operator drops an endpoint whose timeout is longer than its interval. */}}
      {{- if not (or (hasKey $endpoint "interval") $endpoint.scrapeTimeout) }}
      interval: 30s
      {{- end }}
      {{- with $endpoint }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
{{- end }}
