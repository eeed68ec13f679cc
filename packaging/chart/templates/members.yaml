{{- $name := include "kvstore.name" . }}
{{- $current := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-members" $name) }}
{{- $site := .Values.site | default dict }}
{{- $votes := dig "votes" true $site }}
{{- $others := concat ($site.otherVoters | default list) ($site.otherNonVoters | default list) }}
{{- if not (or $votes $site.otherVoters) }}
{{- fail "site.votes=false needs the voters of the other site in site.otherVoters" }}
{{- end }}
{{- if and $others .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- fail "two sites need certificates of one CA: set tls.existingSecret, or tls.enabled=false to secure the links with the cluster's key" }}
{{- end }}
{{- if and $others .Values.networkPolicy.enabled (not $site.from) }}
{{- fail "the NetworkPolicy would block the other site: set site.from" }}
{{- end }}
{{- range $others }}
{{- if regexMatch (printf "^%s-[0-9]+=" $name) . }}
{{- fail (printf "the other site's node %s is named like a pod of this release; give the releases different names" .) }}
{{- end }}
{{- end }}
{{- $isCluster := regexMatch (printf "(?m)^%s-1=\\S+$" $name) (dig "data" "members" "" $current) }}
{{- if and $isCluster (eq (int .Values.replicas) 1) (not .Values.maintenance) }}
{{- fail "replicas=1 would stop a majority of the nodes; to return to one node, follow the recovery recipe in docs/start/kubernetes.md" }}
{{- end }}
# The list is a file, not a variable, so that scaling restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-members
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
  {{- with include "kvstore.defaultCpuLimit" . }}
  annotations:
    kvstore/default-cpu-limit: {{ . | quote }}
  {{- end }}
data:
  members: |
    {{- range until (int .Values.replicas) }}
    {{ $name }}-{{ . }}={{ $name }}-{{ . }}.{{ $name }}-nodes:10001{{ if not $votes }} non-voter{{ end }}
    {{- end }}
    {{- range $site.otherVoters }}
    {{ . }}
    {{- end }}
    {{- range $site.otherNonVoters }}
    {{ . }} non-voter
    {{- end }}
