{{- if .Values.prometheusRule.enabled }}
{{- $values := .Values.prometheusRule }}
{{- $text := $values.file | default (include "leader-exporter.rules" .) }}
{{- $file := fromYaml $text }}
{{- $groups := ($file.spec | default $file).groups }}
{{- if or (not $groups) (and $file.apiVersion (not $file.spec)) }}
{{- fail "prometheusRule.file: not a rule file for Prometheus; paste the output of leader-exporter rules into your values file, indented below \"file: |\"" }}
{{- end }}
{{- /* The comment at the top of a generated file names its labels. */}}
{{- $groupBy := list }}
{{- range regexFindAll `--group-by=\w+` $text -1 }}{{ $groupBy = append $groupBy (trimPrefix "--group-by=" .) }}{{ end }}
{{- $groupBy = $groupBy | default (list "deployment") }}
{{- $labels := $values.additionalRuleLabels | default dict | deepCopy }}
{{- range concat $groupBy (list "alertname" "election" "instance" "target" "datname" "loop" "worker") }}
{{- if hasKey $labels . }}
{{- fail (printf "prometheusRule.additionalRuleLabels: the alerts need their own label %s" .) }}
{{- end }}
{{- end }}
{{- if not (or (has "namespace" $groupBy) (hasKey $labels "namespace")) }}
{{- $_ := set $labels "namespace" (include "leader-exporter.namespaceOfAlert" $groupBy) }}
{{- end }}
{{- range $groups }}
{{- range .rules }}
{{- if .alert }}
{{- $_ := set . "labels" (mergeOverwrite (.labels | default dict) $labels) }}
{{- $_ := set . "annotations" (mergeOverwrite (.annotations | default dict) ($values.additionalRuleAnnotations | default dict)) }}
{{- if $values.runbookUrl }}
{{- $_ := set .annotations "runbook_url" (printf "%s/%s.md" (trimSuffix "/" $values.runbookUrl) .alert) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- with $values.rules }}{{ $groups = append $groups (dict "name" "additional" "rules" .) }}{{ end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "leader-exporter.monitoringMetadata" (dict "root" . "values" $values) | nindent 2 }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
