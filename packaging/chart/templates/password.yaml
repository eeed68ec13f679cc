{{- if eq (empty .Values.auth.password) (empty .Values.auth.existingSecret) }}
{{- fail "set either auth.password or auth.existingSecret" }}
{{- end }}
{{- if regexMatch `^\s*(\$\{.+\}|\$\(.+\)|\{\{.+\}\})\s*$` (toString .Values.auth.password) }}
{{- fail "auth.password is a variable that was not expanded; set the password itself" }}
{{- end }}
{{- if .Values.auth.password }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "kvstore.name" . }}
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
data:
  password: {{ .Values.auth.password | b64enc | quote }}
{{- end }}
