{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kvstore.name" . }}
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "kvstore.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "kvstore.selector" . | nindent 14 }}
        {{- with (.Values.site).from }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - port: 10001
    - from:
        {{- toYaml .Values.networkPolicy.clients | nindent 8 }}
      ports:
        {{- range include "kvstore.clientPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
    - from:
        {{- toYaml .Values.networkPolicy.metrics | nindent 8 }}
      ports:
        - port: 2112
    {{- if (.Values.shards).enabled }}
    - from:
        - podSelector:
            matchLabels:
              {{- include "kvstore.shardLabel" . | nindent 14 }}
      ports:
        - port: 9090
    {{- end }}
{{- end }}
