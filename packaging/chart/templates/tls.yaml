{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $name := include "kvstore.name" . }}
{{- $current := lookup "v1" "Secret" .Release.Namespace (printf "%s-tls" $name) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-tls
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
type: kubernetes.io/tls
data:
  {{- if $current }}
  {{- toYaml $current.data | nindent 2 }}
  {{- else }}
  {{- /* All five possible pods, so that scaling needs no new certificate. */}}
  {{- $pods := list }}
  {{- range until 5 }}
  {{- $pods = append $pods (printf "%s-%d" $name .) }}
  {{- end }}
  {{- $ca := genCA (printf "%s CA" $name) 3650 }}
  {{- $certificate := genSignedCert $name nil $pods 3650 $ca }}
  ca.crt: {{ $ca.Cert | b64enc }}
  tls.crt: {{ $certificate.Cert | b64enc }}
  tls.key: {{ $certificate.Key | b64enc }}
  {{- end }}
{{- end }}
