{{- $account := .Values.serviceAccount | default dict }}
{{- if $account.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "kvstore.serviceAccountName" . | quote }}
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
  {{- with $account.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- else if and $account.name (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-members" (include "kvstore.name" .))) }}
{{- /* A rollout would stop a pod, and Kubernetes would refuse its replacement. */}}
{{- $found := lookup "v1" "ServiceAccount" .Release.Namespace $account.name }}
{{- if not $found }}
{{- fail (printf "the service account %s does not exist; create it, or set serviceAccount.create=true" $account.name) }}
{{- end }}
{{- $labels := dig "metadata" "labels" dict $found }}
{{- $isOwn := and (eq (get $labels "app.kubernetes.io/instance") .Release.Name) (eq (get $labels "app.kubernetes.io/name") (include "kvstore.application" .)) }}
{{- if and $isOwn (ne (dig "metadata" "annotations" "helm.sh/resource-policy" "" $found) "keep") }}
{{- fail (printf "without serviceAccount.create, Helm would delete the service account %s; name another one" $account.name) }}
{{- end }}
{{- end }}
