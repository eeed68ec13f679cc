{{- $name := include "kvstore.name" . }}
{{- $pod := include "kvstore.podSpec" . }}
{{- $annotations := .Values.podAnnotations | default dict | deepCopy }}
{{- if and (.Values.backup.bucket).url (include "kvstore.serviceAccountName" .) }}
{{- /* EKS would also mount its token where the node's frontends can read it. */}}
{{- $annotations = merge $annotations (dict "eks.amazonaws.com/skip-containers" "kvstore") }}
{{- end }}
{{- /* A changed password restarts the nodes, which then apply it. */}}
{{- $checksum := concat (list .Release.Namespace .Values.auth.password (fromYaml $pod)) (list $annotations | compact) | toJson | sha256sum }}
{{- $strategy := .Values.updateStrategy | default "RollingUpdate" }}
{{- if not .Values.maintenance }}
{{- include "kvstore.checkRollout" (list . $strategy $checksum) }}
{{- end }}
{{- $claim := include "kvstore.claim" . }}
{{- range lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "volumeClaimTemplates" list }}
{{- if ne .metadata.name $claim }}
{{- fail (printf "storage.generation selects the volumes %s-%s-N, but the pods use %s-%s-N; keep its value, or see \"On Kubernetes\" in docs/backups/restore.md" $claim $name .metadata.name $name) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No node is ready before a majority runs.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ $strategy }}
    {{- if eq $strategy "RollingUpdate" }}
    rollingUpdate:
      partition: 0
    {{- else }}
    rollingUpdate: null
    {{- end }}
  selector:
    matchLabels:
      {{- include "kvstore.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "kvstore.selector" . | nindent 8 }}
        {{- if (.Values.shards).enabled }}
        {{- include "kvstore.shardLabel" . | nindent 8 }}
        {{- end }}
      annotations:
        {{- set $annotations "checksum/pod" $checksum | toYaml | nindent 8 }}
    spec:
      {{- $pod | trim | nindent 6 }}
  volumeClaimTemplates:
    - metadata:
        name: {{ $claim }}
      spec:
        accessModes:
          - ReadWriteOnce
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}

{{- define "kvstore.podSpec" }}
{{- $name := include "kvstore.name" . }}
{{- $clientTls := .Values.clientTls | default dict }}
{{- $hasBucket := (.Values.backup.bucket).url }}
{{- $isShard := (.Values.shards).enabled }}
{{- $hasShardLogin := and $isShard .Values.shards.existingSecret }}
{{- $isHttps := and (include "kvstore.requiresTls" .) (not .Values.maintenance) }}
{{- $scheme := empty $isHttps | ternary "HTTP" "HTTPS" }}
{{ include "kvstore.podFields" . }}
{{- with include "kvstore.serviceAccountName" . }}
serviceAccountName: {{ . | quote }}
{{- end }}
automountServiceAccountToken: false
# 10 s to drain, and 20 s for supervisor.stop_timeout.
terminationGracePeriodSeconds: 40
topologySpreadConstraints:
  {{- range $key, $action := dict "topology.kubernetes.io/zone" .Values.spread.zones "kubernetes.io/hostname" .Values.spread.hosts }}
  - topologyKey: {{ $key }}
    maxSkew: 1
    whenUnsatisfiable: {{ $action }}
    labelSelector:
      matchLabels:
        {{- include "kvstore.selector" $ | nindent 8 }}
  {{- end }}
containers:
  - name: kvstore
    image: {{ include "kvstore.image" . }}
    imagePullPolicy: {{ .Values.image.pullPolicy }}
    {{- if .Values.maintenance }}
    # The image has no shell or sleep, so an empty node keeps the pod running.
    args: [-data-dir=/dev/shm/idle, -http-addr=127.0.0.1:0, -tcp-addr=off]
    {{- else }}
    lifecycle:
      preStop:
        exec:
          command: [kvctl, cluster, drain, --timeout=10s]
    {{- end }}
    env:
      # Probes come from another host, and send no credentials.
      - name: KVSTORE_METRICS_ACCESS
        value: open
      {{- if not .Values.maintenance }}
      - name: KVSTORE_PASSWORD_FILE
        value: /run/secrets/kvstore/password
      - name: KVSTORE_REPLICATION_ADDR
        value: ":10001"
      - name: KVSTORE_CLUSTER_MEMBERS_FILE
        value: /etc/kvstore/members
      {{- if .Values.tls.enabled }}
      - name: KVSTORE_CLUSTER_TLS_CERTIFICATE
        value: /run/secrets/tls/tls.crt
      - name: KVSTORE_CLUSTER_TLS_KEY
        value: /run/secrets/tls/tls.key
      - name: KVSTORE_CLUSTER_TLS_AUTHORITY
        value: /run/secrets/tls/ca.crt
      {{- end }}
      {{- if $clientTls.enabled }}
      - name: KVSTORE_TLS_CERTIFICATE
        value: /run/secrets/client-tls/tls.crt
      - name: KVSTORE_TLS_KEY
        value: /run/secrets/client-tls/tls.key
      {{- if $isHttps }}
      - name: KVSTORE_TLS_REQUIRED
        value: "yes"
      {{- end }}
      {{- end }}
      {{- if or $isShard (and .Values.sentinel.enabled .Values.sentinel.announce) }}
      - name: POD_NAME
        valueFrom:
          fieldRef:
            fieldPath: metadata.name
      {{- end }}
      {{- if .Values.sentinel.enabled }}
      - name: KVSTORE_TCP_SENTINEL_ADDR
        value: ":26379"
      - name: KVSTORE_TCP_SENTINEL_MASTER
        value: {{ .Values.sentinel.master | quote }}
      {{- with .Values.sentinel.announce }}
      - name: KVSTORE_TCP_SENTINEL_ANNOUNCE
        value: {{ . | quote }}
      {{- end }}
      {{- if .Values.sentinel.replicas }}
      - name: KVSTORE_TCP_SENTINEL_REPLICAS
        value: "yes"
      {{- end }}
      {{- if .Values.sentinel.anonymous }}
      - name: KVSTORE_TCP_SENTINEL_ANONYMOUS
        value: "yes"
      {{- end }}
      {{- end }}
      {{- if or .Values.redisCluster.enabled $isShard }}
      - name: KVSTORE_TCP_CLUSTER_ADDR
        value: ":7000"
      {{- end }}
      {{- if $isShard }}
      {{- include "kvstore.shardVariables" . | nindent 6 }}
      {{- end }}
      {{- if and $hasBucket (not (.Values.env).KVSTORE_BACKUP_ARCHIVE) }}
      - name: KVSTORE_BACKUP_ARCHIVE
        value: /data/archive
      {{- end }}
      {{- range $variable, $value := .Values.env }}
      - name: {{ $variable }}
        {{- /* Helm reads numbers as floats, and would print 1000000 as 1e+06. */}}
        value: {{ kindIs "float64" $value | ternary (toJson $value) (toString $value) | quote }}
      {{- end }}
      {{- end }}
    ports:
      {{- range $port, $number := include "kvstore.clientPorts" . | fromYaml }}
      - name: {{ $port }}
        containerPort: {{ $number }}
      {{- end }}
      - name: metrics
        containerPort: 2112
      - name: replication
        containerPort: 10001
    startupProbe:
      httpGet:
        path: /livez
        port: metrics
        scheme: {{ $scheme }}
      periodSeconds: 2
      failureThreshold: 150
    livenessProbe:
      httpGet:
        path: /livez
        port: metrics
        scheme: {{ $scheme }}
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 6
    readinessProbe:
      httpGet:
        path: /readyz?for=traffic
        port: metrics
        scheme: {{ $scheme }}
      periodSeconds: 2
      timeoutSeconds: 5
    resources:
      {{- include "kvstore.nodeResources" . | nindent 6 }}
    securityContext:
      {{- include "kvstore.containerSecurity" . | nindent 6 }}
    volumeMounts:
      - name: {{ include "kvstore.claim" . }}
        mountPath: /data
      - name: memtables
        mountPath: /dev/shm
      - name: members
        mountPath: /etc/kvstore
        readOnly: true
      - name: password
        mountPath: /run/secrets/kvstore
        readOnly: true
      {{- if .Values.tls.enabled }}
      - name: tls
        mountPath: /run/secrets/tls
        readOnly: true
      {{- end }}
      {{- if $clientTls.enabled }}
      - name: client-tls
        mountPath: /run/secrets/client-tls
        readOnly: true
      {{- end }}
      {{- if $hasShardLogin }}
      - name: shards
        mountPath: /run/secrets/shards
        readOnly: true
      {{- end }}
      {{- if .Values.backup.existingClaim }}
      - name: backups
        mountPath: /backups
      {{- end }}
  {{- if $hasBucket }}
  - {{ include "kvstore.bucketSidecar" . | indent 4 | trim }}
  {{- end }}
volumes:
  - name: memtables
    emptyDir:
      medium: Memory
      sizeLimit: {{ .Values.sharedMemory }}
  - name: members
    configMap:
      name: {{ $name }}-members
  - name: password
    secret:
      secretName: {{ .Values.auth.existingSecret | default $name | quote }}
      defaultMode: 288 # 0440
  {{- if .Values.tls.enabled }}
  - name: tls
    secret:
      secretName: {{ .Values.tls.existingSecret | default (printf "%s-tls" $name) | quote }}
      defaultMode: 288 # 0440
  {{- end }}
  {{- if $clientTls.enabled }}
  - name: client-tls
    secret:
      secretName: {{ include "kvstore.clientTlsSecret" . | quote }}
      defaultMode: 288 # 0440
  {{- end }}
  {{- if $hasShardLogin }}
  - name: shards
    secret:
      secretName: {{ .Values.shards.existingSecret | quote }}
      defaultMode: 288 # 0440
  {{- end }}
  {{- if $hasBucket }}
  {{- include "kvstore.bucketVolumes" . | trim | nindent 2 }}
  {{- end }}
  {{- with .Values.backup.existingClaim }}
  - name: backups
    persistentVolumeClaim:
      claimName: {{ . | quote }}
  {{- end }}
{{- end }}
