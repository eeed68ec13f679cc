{{/* The label by which the network policy admits the pods of other shards. */}}
{{- define "kvstore.shardLabel" -}}
kvstore/sharded: "true"
{{- end -}}

{{/* The settings of a shard's node. POD_NAME must be defined before them. */}}
{{- define "kvstore.shardVariables" -}}
{{- $shards := .Values.shards -}}
{{- if ne (empty $shards.user) (empty $shards.existingSecret) -}}
{{- fail "set both shards.user and shards.existingSecret, or neither" -}}
{{- end -}}
- name: KVSTORE_SHARDS_ENABLED
  value: "yes"
# A replaced pod keeps this name, but not its IP address.
- name: KVSTORE_SHARDS_ANNOUNCE
  value: $(POD_NAME).{{ include "kvstore.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- with $shards.user }}
- name: KVSTORE_SHARDS_USER
  value: {{ . | quote }}
- name: KVSTORE_SHARDS_PASSWORD_FILE
  value: /run/secrets/shards/password
{{- end }}
{{- if (.Values.clientTls).enabled }}
{{- $_ := required "shards with clientTls need clientTls.existingSecret, because the chart would create a different CA for each release" .Values.clientTls.existingSecret }}
{{- with dig "caKey" "ca.crt" $shards }}
- name: KVSTORE_SHARDS_TLS_AUTHORITY
  value: {{ printf "/run/secrets/client-tls/%s" . | quote }}
{{- end }}
{{- end }}
{{- end -}}
