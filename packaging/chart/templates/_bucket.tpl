{{/*
The sidecar that runs kvctl backup follow. Only it mounts the credentials,
because the node's frontends can read every file in their own container.
*/}}
{{- define "kvstore.bucketSidecar" -}}
{{- $bucket := .Values.backup.bucket -}}
name: backup
image: {{ include "kvstore.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [kvctl, backup, follow]
args:
  # Each node is a store of its own, with its own backups and archive.
  - {{ printf "%s/$(POD_NAME)" (trimSuffix "/" $bucket.url) | quote }}
  - {{ printf "--every=%s" ($bucket.every | default "24h") | quote }}
  - --keep={{ int .Values.backup.keep }}
  {{- with .Values.backup.keepFor }}
  - --keep-for={{ . }}
  {{- end }}
  # SIGTERM arrives while the node still drains, and accepts writes.
  - --linger=30s
  {{- if .Values.maintenance }}
  # No node runs there, so the sidecar only waits.
  - --data-dir=/dev/shm/none
  {{- else }}
  - --data-dir=/data
  {{- end }}
env:
  - name: POD_NAME
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  - name: AWS_SHARED_CREDENTIALS_FILE
    value: /run/secrets/bucket/credentials
  {{- with $bucket.endpoint }}
  - name: AWS_ENDPOINT_URL
    value: {{ . | quote }}
  {{- end }}
  {{- with $bucket.region }}
  - name: AWS_REGION
    value: {{ . | quote }}
  {{- end }}
  {{- with $bucket.caKey }}
  - name: AWS_CA_BUNDLE
    value: {{ printf "/run/secrets/bucket/%s" . | quote }}
  {{- end }}
resources:
  {{- .Values.backup.resources | default .Values.resources | include "kvstore.resources" | nindent 2 }}
securityContext:
  {{- include "kvstore.containerSecurity" . | nindent 2 }}
volumeMounts:
  - name: data
    mountPath: /data
  # The node's sockets are there.
  - name: memtables
    mountPath: /dev/shm
  - name: bucket
    mountPath: /run/secrets/bucket
    readOnly: true
  # kvctl backup verify and kvctl backup log download to this directory.
  - name: scratch
    mountPath: /tmp
{{- end -}}

{{- define "kvstore.bucketVolumes" -}}
- name: bucket
  secret:
    secretName: {{ required "backup.bucket.url needs backup.bucket.existingSecret" .Values.backup.bucket.existingSecret | quote }}
    defaultMode: 288 # 0440
- name: scratch
  emptyDir: {}
{{- end -}}
