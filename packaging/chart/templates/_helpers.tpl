{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "kvstore.name" -}}
{{- $name := .Release.Name -}}
{{- if not (contains "kvstore" $name) -}}
{{- $name = printf "%s-kvstore" $name -}}
{{- end -}}
{{- /* A CronJob's name has at most 52 characters, including "-backup". */ -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" $name) -}}
{{- fail (printf "%s must start with a letter, contain no dot, and have at most 45 characters; choose another release name" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "kvstore.labels" -}}
app.kubernetes.io/name: kvstore
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Selects the nodes, but not the pods of backup jobs. */}}
{{- define "kvstore.selector" -}}
{{ include "kvstore.labels" . }}
app.kubernetes.io/component: node
{{- end -}}

{{/* A map from the names of the client ports to their numbers. */}}
{{- define "kvstore.clientPorts" -}}
http: 8080
redis: 9090
{{- if .Values.sentinel.enabled }}
sentinel: 26379
{{- end }}
{{- if .Values.redisCluster.enabled }}
redis-cluster: 7000
{{- end }}
{{- end -}}

{{- define "kvstore.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop:
    - ALL
{{- end -}}

{{/* The fields that the nodes' pods and the backup pods share. */}}
{{- define "kvstore.podFields" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}
