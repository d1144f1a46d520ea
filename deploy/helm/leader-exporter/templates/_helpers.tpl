{{- /* The fields of the ServiceMonitor's endpoint, without its port. */}}
{{- define "leader-exporter.endpoint" -}}
{{- $endpoint := .Values.serviceMonitor.endpoint | default dict | deepCopy }}
{{- range $name, $value := pick .Values.serviceMonitor "interval" "scrapeTimeout" "relabelings" "metricRelabelings" }}
{{- if $value }}{{ $_ := set $endpoint $name $value }}{{ end }}
{{- end }}
{{- /* The operator drops an endpoint whose timeout is longer than its interval. */}}
{{- if not (or (hasKey $endpoint "interval") $endpoint.scrapeTimeout) }}{{ $_ := set $endpoint "interval" "30s" }}{{ end }}
{{- toYaml $endpoint }}
{{- end }}

{{- /* Not empty if the ServiceMonitor sets the label deployment. */}}
{{- define "leader-exporter.relabelsDeployment" -}}
{{- range (include "leader-exporter.endpoint" . | fromYaml).relabelings }}
{{- if and $.Values.serviceMonitor.enabled (eq (toString .targetLabel) "deployment") }}true{{ end }}
{{- end }}
{{- end }}

{{- /*
The exporter's file. The default label deployment gives way to one that the ServiceMonitor sets. Values can write
$(POD_NAMESPACE) for ${POD_NAMESPACE}, because Flux would replace the latter in a HelmRelease.
*/}}
{{- define "leader-exporter.config" -}}
{{- $config := deepCopy .Values.config }}
{{- if include "leader-exporter.relabelsDeployment" . }}
{{- range $config.targets }}
{{- if has (.labels).deployment (list "$(POD_NAMESPACE)/api" "${POD_NAMESPACE}/api") }}
{{- $_ := unset .labels "deployment" }}
{{- end }}
{{- end }}
{{- end }}
{{- toYaml $config | replace "$(POD_NAMESPACE)" "${POD_NAMESPACE}" }}
{{- end }}

{{- /* A map without the fields that are "". Helm 4 ignores a null in the values of a parent chart. */}}
{{- define "leader-exporter.withoutEmpty" -}}
{{- $kept := dict }}
{{- range $name, $value := . }}{{ if ne (toString $value) "" }}{{ $_ := set $kept $name $value }}{{ end }}{{ end }}
{{- toYaml $kept }}
{{- end }}

{{- define "leader-exporter.serviceAccount" -}}
{{- with .Values.serviceAccount }}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "leader-exporter.name" $ }}{{ end }}
{{- end }}
{{- end }}

{{- /*
A template for Prometheus that finds the namespace of an alert, given the labels that identify a deployment. It takes
that of the exporter that the alert names, else of the deployment's replicas, else of its exporter. The rules remember a
vanished deployment for 6h. An alert about one target or database first looks for that, so that hundreds of them do not
each read all targets.
*/}}
{{- define "leader-exporter.namespaceOfAlert" -}}
{{- $matchers := list }}
{{- $values := "" }}
{{- range . }}
{{- $matchers = append $matchers (print . "=%q") }}
{{- $values = printf `%s (or $labels.%s "")` $values . }}
{{- end }}
{{- printf "{{ $of := printf `%s,namespace!=\"\"`%s }}" (join "," $matchers) $values }}
{{- /* The template's "or" runs no query after the first that has a result. */}}
{{- "{{ with or" }}
{{- " (and $labels.instance" }}
{{- " (printf `last_over_time(leader_lock_up{instance=%q}[5m])` $labels.instance | query))" }}
{{- " (printf `last_over_time(plexsphere_background_leader{%s}[6h])` $of | query)" }}
{{- " (and $labels.target" }}
{{- " (printf `last_over_time(leader_lock_up{%s,target=%q}[6h])` $of $labels.target | query))" }}
{{- " (and $labels.datname" }}
{{- " (printf `last_over_time(leader_lock_terms_total{%s,datname=%q}[6h])` $of $labels.datname | query))" }}
{{- " (printf `last_over_time(leader_lock_up{%s}[6h])` $of | query) }}" }}
{{- `{{ . | sortByLabel "namespace" | first | label "namespace" }}{{ end }}` }}
{{- end }}
