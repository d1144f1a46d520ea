{{- /* These templates compute the durations of the rules as alerts/formula.go does. Times are in milliseconds. */}}

{{- /* Reads a duration such as 1m30s. Anything else, such as ${NAME} in the exporter's file, gives 0. */}}
{{- define "leader-exporter.milliseconds" -}}
{{ (toDate "2006Z07" "1970Z" | dateModify (toString .)).UnixMilli }}
{{- end }}

{{- define "leader-exporter.duration" -}}
{{- $rest := int64 . }}
{{- range list (list "d" 86400000) (list "h" 3600000) (list "m" 60000) (list "s" 1000) (list "ms" 1) }}
{{- if ge $rest (last .) }}{{ div $rest (last .) }}{{ first . }}{{ end }}
{{- $rest = mod $rest (last .) }}
{{- end }}
{{- end }}

{{- /* The intervals as JSON, under the names that they have in formulas. */}}
{{- define "leader-exporter.intervals" -}}
{{- $set := dict }}
{{- range $name, $most := dict "checkInterval" "1h" "scrapeInterval" "2m" "scrapeTimeout" "2m" "interval" "1h" "groupWait" "1h" }}
{{- with get $.Values.prometheusRule $name }}
{{- $value := include "leader-exporter.milliseconds" . | int64 }}
{{- if or (and (lt $value 1) (ne $name "groupWait")) (gt $value (include "leader-exporter.milliseconds" $most | int64)) }}
{{- fail (printf "prometheusRule.%s: %s is not a duration between 1ms and %s" $name . $most) }}
{{- end }}
{{- $_ := set $set $name $value }}
{{- end }}
{{- end }}
{{- $usual := include "leader-exporter.milliseconds" .Values.config.check_interval | int64 | default 5000 }}
{{- $check := 0 }}
{{- range .Values.config.targets }}
{{- range .locks | default (list (dict)) }}
{{- if regexMatch "^background-leader(/|$)" (.name | default "background-leader" | toString) }}
{{- $check = include "leader-exporter.milliseconds" .check_interval | int64 | default $usual | max $check }}
{{- end }}
{{- end }}
{{- end }}
{{- $endpoint := dict }}
{{- if .Values.serviceMonitor.enabled }}{{ $endpoint = include "leader-exporter.endpoint" . | fromYaml }}{{ end }}
{{- $scrape := include "leader-exporter.milliseconds" $endpoint.interval | max ($set.scrapeInterval | default 30000) }}
{{- $timeout := include "leader-exporter.milliseconds" $endpoint.scrapeTimeout | max ($set.scrapeTimeout | default 10000) }}
{{- $check = or $set.checkInterval $check $usual }}
{{- $evaluation := $set.interval | default 30000 }}
{{- dict "CI" $check "S" $scrape "T" (min $timeout $scrape) "E" $evaluation "L" (max $scrape $evaluation)
  "W" ($set.groupWait | default 30000) "TH" (mulf $check 1.1) | toJson }}
{{- end }}

{{- /* The value of a formula such as "max(12 CI, 4 S + T)". */}}
{{- define "leader-exporter.formula" -}}
{{- $longest := 0.0 }}
{{- range .formula | trimPrefix "max(" | trimSuffix ")" | splitList ", " }}
{{- $sum := 0.0 }}
{{- range splitList " + " . }}
{{- $term := splitList " " . }}
{{- $sum = get $.intervals (last $term) | mulf (initial $term | first | default 1) | addf $sum }}
{{- end }}
{{- $longest = maxf $longest $sum }}
{{- end }}
{{- round $longest 0 | int64 }}
{{- end }}

{{- /* A rule file for the intervals. $(F) is the duration F, rounded up to seconds, and $seconds(F) is a number. */}}
{{- define "leader-exporter.rules" -}}
{{- $in := include "leader-exporter.intervals" . | fromJson }}
{{- $rules := .Files.Get "files/formulas.yaml" }}
{{- range regexFindAll `\$(seconds)?\((max\([^)]*\)|[^)]*)\)` $rules -1 | uniq }}
{{- $formula := regexReplaceAll `^\$\w*\(|\)$` . "" }}
{{- $value := divf (include "leader-exporter.formula" (dict "intervals" $in "formula" $formula)) 1000 }}
{{- if hasPrefix "$(" . }}{{ $value = ceil $value | mul 1000 | include "leader-exporter.duration" }}{{ end }}
{{- $rules = replace . (toString $value) $rules }}
{{- end }}
{{- $rules }}
{{- end }}
