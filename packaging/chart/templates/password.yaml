{{- if eq (empty .Values.auth.password) (empty .Values.auth.existingSecret) }}
{{- fail "set either auth.password or auth.existingSecret" }}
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
