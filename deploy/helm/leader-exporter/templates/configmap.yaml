{{- range .Values.config.targets }}
{{- if regexMatch "://[^/?@]*:[^@]*@|password\\s*=" (toString .dsn) }}
{{- $hint := "For a password from an environment variable, leave it out of the dsn and set PGPASSWORD in extraEnvs" }}
{{- fail (printf "config.targets: the dsn of %s contains a password; use dsn_file or password_file. %s" .name $hint) }}
{{- end }}
{{- end }}
{{- /* Values without $(POD_NAMESPACE) may rely on Flux to fill in the rendered file. */}}
{{- $annotations := dict }}
{{- if contains "$(POD_NAMESPACE)" (toYaml .Values.config) }}
{{- $annotations = include "leader-exporter.noSubstitution" . | fromYaml }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "leader-exporter.metadata" (dict "root" . "annotations" $annotations) | nindent 2 }}
data:
  config.yaml: |
    {{- include "leader-exporter.config" . | nindent 4 }}
