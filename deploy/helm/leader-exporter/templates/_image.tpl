{{- /* A global registry is a mirror of public images. It would not have an image that you have named yourself. */}}
{{- define "leader-exporter.image" -}}
{{- $path := "plexsphere/leader-exporter" }}
{{- $default := printf "ghcr.io/%s" $path }}
{{- $image := .Values.image.repository | default $default }}
{{- /* A repository may end in @sha256 if the tag is the rest of that digest. */}}
{{- $pinned := regexMatch "@sha(256|512):[0-9a-f]+$" (print $image ":" .Values.image.tag) }}
{{- if and (regexMatch ":[^/]*$" $image) (or (not $pinned) .Values.image.digest) }}
{{- fail (printf "image.repository %s has a tag or a digest: move it to image.tag or image.digest" $image) }}
{{- end }}
{{- with .Values.image.registry }}
{{- $image = printf "%s/%s" (trimSuffix "/" .) (eq $image $default | ternary $path $image) }}
{{- end }}
{{- $mirror := (.Values.global).imageRegistry }}
{{- if and (eq $image $default) (kindIs "string" $mirror) $mirror }}
{{- $image = printf "%s/%s" (trimSuffix "/" $mirror) $path }}
{{- end }}
{{- $image }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{- /*
The global Secrets and the chart's own, as JSON. Each is given as NAME or as {name: NAME}. The global value may be one
Secret instead of a list. Any other form is meant for another chart, and is ignored.
*/}}
{{- define "leader-exporter.imagePullSecrets" -}}
{{- $own := or .Values.imagePullSecrets (.Values.pod).imagePullSecrets list }}
{{- $secrets := list }}
{{- $global := (.Values.global).imagePullSecrets }}
{{- range concat (kindIs "slice" $global | ternary $global (list $global)) $own }}
{{- $name := . }}
{{- if kindIs "map" . }}{{ $name = .name }}{{ end }}
{{- if and (kindIs "string" $name) $name }}{{ $secrets = append $secrets (dict "name" $name) }}{{ end }}
{{- end }}
{{- uniq $secrets | toJson }}
{{- end }}
