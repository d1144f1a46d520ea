{{- /* Makes any text a name that all kinds of objects accept. The hash keeps different texts apart. */}}
{{- define "leader-exporter.safeName" -}}
{{- $name := regexReplaceAll "[^a-z0-9]+" (lower .) "-" | trimAll "-" }}
{{- if not (regexMatch "^[a-z]" $name) }}{{ $name = print "x" $name }}{{ end }}
{{- $name | trunc 54 | trimSuffix "-" }}-{{ sha256sum . | trunc 8 }}
{{- end }}

{{- /* The name of the objects. In a dependency with an alias, .Chart.Name is that alias. */}}
{{- define "leader-exporter.name" -}}
{{- $chart := .Values.nameOverride | default .Chart.Name }}
{{- $whole := printf "%s-%s" .Release.Name $chart }}
{{- $name := contains $chart .Release.Name | ternary .Release.Name $whole }}
{{- $name = .Values.fullnameOverride | default $name | trunc 63 | trimSuffix "-" }}
{{- /*
Two aliases get the same name if it is cut short, or if the release's name contains both. The first to ask keeps it.
They learn of each other through .Release, the only map that Helm shares between charts.
*/}}
{{- $key := printf "leader-exporter %s/%s" (include "leader-exporter.namespace" .) $name }}
{{- if not (hasKey .Release $key) }}{{ $_ := set .Release $key .Chart.Name }}{{ end }}
{{- $owner := get .Release $key }}
{{- $part := "[a-z0-9]([a-z0-9-]*[a-z0-9])?" }}
{{- if and (eq $owner .Chart.Name) (regexMatch (printf `^%s(\.%s)*$` $part $part) $name) }}
{{- $name }}
{{- else if and (ne $owner .Chart.Name) (or .Values.fullnameOverride .Values.nameOverride) }}
{{- fail (printf "%s and %s both have the name %s; give each its own fullnameOverride" $owner .Chart.Name $name) }}
{{- else }}
{{- include "leader-exporter.safeName" (.Values.fullnameOverride | default $whole) }}
{{- end }}
{{- end }}

{{- /* Unlike other names, that of a Service has no dot and begins with a letter. */}}
{{- define "leader-exporter.serviceName" -}}
{{- $name := include "leader-exporter.name" . }}
{{- if regexMatch "^[a-z][^.]*$" $name }}{{ $name }}{{ else }}{{ include "leader-exporter.safeName" $name }}{{ end }}
{{- end }}

{{- define "leader-exporter.namespace" -}}
{{- .Values.namespaceOverride | default .Release.Namespace }}
{{- end }}

{{- /* Never change these labels: Kubernetes refuses to change the selector of a Deployment. */}}
{{- define "leader-exporter.selector" -}}
{{- $name := .Values.nameOverride | default .Chart.Name }}
{{- if not (regexMatch `^[a-zA-Z0-9]([\w.-]{0,61}[a-zA-Z0-9])?$` $name) }}
{{- $name = include "leader-exporter.safeName" $name }}
{{- end }}
{{- dict "app.kubernetes.io/name" $name "app.kubernetes.io/instance" .Release.Name | toYaml }}
{{- end }}

{{- define "leader-exporter.commonLabels" -}}
{{- with .Values.commonLabels }}{{ tpl (toYaml .) $ }}{{ end }}
{{- end }}

{{- /* A version as the value of a label. Flux appends a plus sign and a revision to the chart's. */}}
{{- define "leader-exporter.versionLabel" -}}
{{- replace "+" "_" . | trunc 63 | trimAll "-_." }}
{{- end }}

{{- /*
The metadata of an object: (dict "root" $), and optionally its "name", its own "labels" and its "annotations".
*/}}
{{- define "leader-exporter.metadata" -}}
{{- $root := .root }}
{{- $usual := dict
  "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $root.Chart.Version | include "leader-exporter.versionLabel")
  "app.kubernetes.io/version" (include "leader-exporter.versionLabel" $root.Chart.AppVersion)
  "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $common := include "leader-exporter.commonLabels" $root | fromYaml }}
{{- $selector := include "leader-exporter.selector" $root | fromYaml -}}
name: {{ .name | default (include "leader-exporter.name" $root) | toYaml }}
namespace: {{ include "leader-exporter.namespace" $root | quote }}
labels: {{- mergeOverwrite $usual $common $selector (.labels | default dict) | toYaml | nindent 2 }}
{{- $annotations := tpl (toYaml ($root.Values.commonAnnotations | default dict)) $root | fromYaml }}
{{- with mergeOverwrite $annotations (.annotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /*
The metadata of a resource of the Prometheus Operator: (dict "root" $ "values" .Values.serviceMonitor). The default of
the label release gives way to one in commonLabels.
*/}}
{{- define "leader-exporter.monitoringMetadata" -}}
{{- $labels := .values.labels | default dict | deepCopy }}
{{- if and (.root.Values.commonLabels).release (eq (get $labels "release") "kube-prometheus-stack") }}
{{- $_ := unset $labels "release" }}
{{- end }}
{{- $labels = merge (dict) (.values.additionalLabels | default dict) $labels }}
{{- include "leader-exporter.metadata" (dict "root" .root "labels" $labels) }}
{{- end }}

{{- /* Without this annotation, Flux would replace the exporter's and Grafana's variables in a ConfigMap. */}}
{{- define "leader-exporter.noSubstitution" -}}
kustomize.toolkit.fluxcd.io/substitute: disabled
{{- end }}
