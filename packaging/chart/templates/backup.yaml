{{- if .Values.backup.schedule }}
{{- $name := include "kvstore.name" . }}
{{- $_ := required "backup.schedule needs backup.existingClaim" .Values.backup.existingClaim }}
{{- $image := required "backup.schedule needs backup.kubectlImage" .Values.backup.kubectlImage }}
{{- $resources := .Values.backup.resources | default .Values.resources | include "kvstore.resources" }}
# A backup needs the node's files and sockets, so the job runs kvctl in the first pod.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  suspend: {{ .Values.maintenance }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A stale backup is kept, so each retry would only add another.
      podFailurePolicy:
        rules:
          - action: FailJob
            onExitCodes:
              containerName: create
              operator: In
              values: [5]
      template:
        metadata:
          labels:
            {{- include "kvstore.labels" . | nindent 12 }}
            app.kubernetes.io/component: backup
        spec:
          {{- include "kvstore.podFields" . | nindent 10 }}
          serviceAccountName: {{ $name }}-backup
          restartPolicy: Never
          # Old backups are pruned only after a new one has succeeded.
          initContainers:
            - name: create
              image: {{ $image | quote }}
              command: [kubectl, exec, {{ $name }}-0, --container=kvstore, --,
                kvctl, backup, create, /backups/{{ $name }}]
              resources:
                {{- $resources | nindent 16 }}
              securityContext:
                {{- include "kvstore.containerSecurity" . | nindent 16 }}
          containers:
            - name: prune
              image: {{ $image | quote }}
              command: [kubectl, exec, {{ $name }}-0, --container=kvstore, --,
                kvctl, backup, prune, /backups/{{ $name }}, --keep={{ int .Values.backup.keep }}
                {{- with .Values.backup.keepFor }}, --keep-for={{ . }}{{ end }}]
              resources:
                {{- $resources | nindent 16 }}
              securityContext:
                {{- include "kvstore.containerSecurity" . | nindent 16 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-backup
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-backup
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ $name }}-0]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames: [{{ $name }}-0]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-backup
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-backup
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-backup
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
