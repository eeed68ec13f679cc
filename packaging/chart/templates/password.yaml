{{- if eq (empty .Values.auth.password) (empty .Values.auth.existingSecret) }}
{{- fail "set either auth.password or auth.existingSecret" }}
{{- end }}
{{- /* No pod would start with these: common/codec/secret_line.c, placeholder.c. */}}
{{- $password := toString .Values.auth.password }}
{{- $line := trimAll " \t\r\n\u00a0\u200b\u202f\u3000\ufeff" $password }}
{{- if and .Values.auth.password (or (not $line) (contains "\n" $line) (gt (len $password) 4096)) }}
{{- fail "auth.password must be one line that is not blank, of at most 4096 bytes" }}
{{- end }}
{{- if regexMatch `^(\$\{.+\}|\$\(.+\)|\{\{.+\}\}|\$[A-Z0-9_]*(_|PASS)[A-Z0-9_]*)$` $line }}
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
