# docs/start/kubernetes.md explains how to install, scale and restore.

# For a parent chart's "condition: kvstore.enabled". This chart ignores it.
enabled: true

# Objects are named RELEASE-NAME. Empty: NAME is "kvstore", also under an alias.
# Another name is another cluster, with empty volumes.
nameOverride: ""

# 1, 3 or 5. The Raft membership follows this value.
replicas: 3

# A cluster at two sites has one release at each, with different names, the same
# password, and certificates of one CA: docs/operate/second-site.md.
site:
  # false: the pods of this release are non-voters.
  votes: true
  # The nodes of the other site, each as NAME=HOST:PORT.
  otherVoters: []
  otherNonVoters: []
  # NetworkPolicy peers from which those nodes connect.
  from: []

image:
  # Where you pushed the image, such as REGISTRY/kvstore.
  repository: kvstore
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets with credentials for the registry.
  pullSecrets: []

# The password of the user "default". Set one of the two.
auth:
  password: ""
  # A Secret with the key "password".
  existingSecret: ""

# Mutual TLS between the nodes.
tls:
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt. The certificate must have the name
  # of every pod as a DNS name. Empty: the chart creates a CA and a certificate.
  existingSecret: ""

# TLS at the client ports and the metrics port.
clientTls:
  enabled: false
  # false: the ports also accept unencrypted connections.
  required: true
  # A Secret with tls.crt and tls.key. Empty: the chart creates a CA and a
  # certificate.
  existingSecret: ""

# OnDelete: a pod gets a changed image or setting only when you delete it.
updateStrategy: RollingUpdate

# A ValidatingAdmissionPolicy that refuses a rollout while a pod is down, also
# one by helm rollback or Argo CD. It is cluster-scoped, and needs Kubernetes 1.30.
admissionPolicy: false

# Port 26379, for clients in Sentinel mode.
sentinel:
  enabled: false
  master: mymaster
  # The address that each pod announces, such as "$(POD_NAME).kv.example.com".
  # Empty: the pod's IP address.
  announce: ""
  # Lists the followers as replicas, for clients that read from replicas.
  replicas: false
  # Names addresses without the password, which some clients cannot send here.
  anonymous: false

# Port 7000, for clients in Redis Cluster mode.
redisCluster:
  enabled: false

# Makes this release one shard of a deployment, and opens port 7000. Install one
# release for each shard, all with the same password: docs/shards/shards.md.
shards:
  enabled: false
  # The user with which this shard logs in to the others, and a Secret with its
  # key "password". Empty: "default", with the password of auth.
  user: ""
  existingSecret: ""
  # The key of clientTls.existingSecret that has the CA of all shards'
  # certificates. Empty: the image's CA certificates.
  caKey: ca.crt

# Further settings as environment variables, such as KVSTORE_MAXMEMORY: 4GB.
env: {}

# The volume of each pod. To grow it, follow docs/start/kubernetes.md.
storage:
  size: 10Gi
  # Empty: the default storage class.
  className: ""
  # Selects the claims: data-POD for 1, data2-POD for 2, and so on. A restore
  # raises it, to get empty volumes and keep the old ones. Change it only as
  # docs/backups/restore.md describes.
  generation: 1

# Memory for memtables. It counts toward the memory limit.
sharedMemory: 256Mi

# Without limits.cpu a node has no CPU limit, or 2 CPUs if a ResourceQuota
# requires one at installation. A CPU limit below the request is raised to it.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 1Gi

# The pods' service account, through which EKS and GKE grant access to a bucket.
serviceAccount:
  create: false
  # Empty: the StatefulSet's name if it is created, else the namespace's default.
  name: ""
  # Of a created account: eks.amazonaws.com/role-arn, for example, or
  # iam.gke.io/gcp-service-account.
  annotations: {}

podAnnotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# How pods are spread. ScheduleAnyway prefers an even spread, and DoNotSchedule
# requires it.
spread:
  zones: ScheduleAnyway
  hosts: ScheduleAnyway

nodeSelector: {}
tolerations: []

networkPolicy:
  enabled: true
  # Peers that may reach the client ports. Default: the release's namespace.
  clients:
    - podSelector: {}
  # Peers that may reach the metrics port. Default: all namespaces.
  metrics:
    - namespaceSelector: {}

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  # Labels by which your Prometheus selects ServiceMonitors.
  labels: {}
  # Used while clients must use TLS. Empty: trust ca.crt of their Secret.
  tlsConfig: {}

backup:
  # A sidecar in each pod keeps backups and the archive in S3-compatible storage.
  bucket:
    # s3://BUCKET/PREFIX, to which each pod adds its name. Empty: no sidecar.
    url: ""
    # A Secret with the key "credentials", in the format of ~/.aws/credentials.
    # Empty: the service account gives the access.
    existingSecret: ""
    # "google" for GKE's Workload Identity, or "aws" for the host's role.
    instanceRole: ""
    # Such as https://minio.storage:9000. Empty: Amazon S3. It is the endpoint of
    # STS only for a token in `volumes`; otherwise set env.AWS_ENDPOINT_URL_STS.
    endpoint: ""
    region: ""
    # A key of that Secret with CA certificates. Empty: the image's.
    caKey: ""
    # The time between backups.
    every: 24h
    # Server-side encryption: AES256, aws:kms, aws:kms:dsse or google:kms.
    sse:
      type: ""
      keyName: ""
    # Encryption before the upload.
    encryption:
      # A Secret with the key "key.txt", as age-keygen writes it.
      secretName: ""
      # Further public keys, each of which can restore the backups.
      recipients: []
      # Also reads the objects from before the encryption.
      allowUnencrypted: false
    # Further variables: AWS_*, GCE_*, KVCTL_BACKUP_*, and those of a proxy.
    env: {}
    # A Secret whose entries become variables, such as a proxy with its password.
    envSecret: ""
    # Further options of kvctl backup follow, such as --rate=50MB.
    args: []
    # Each NAME is mounted at /run/backup/NAME, and has one of "secret: NAME",
    # "configMap: NAME" and "tokenAudience: AUDIENCE". The last gives the file
    # "token", a web identity of the service account.
    volumes: {}
  # A PersistentVolumeClaim that every pod mounts at /backups. With more than one
  # pod it must be ReadWriteMany.
  existingClaim: ""
  # A cron schedule, such as "0 3 * * *". Empty: no CronJob.
  schedule: ""
  # The number of backups that are kept, in a bucket or on the claim.
  keep: 14
  # Also keeps what restores any moment of this period, such as "14d".
  keepFor: ""
  # Any image that has kubectl on its PATH.
  kubectlImage: ""
  # For the sidecar, and for the CronJob's kubectl.
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      cpu: 500m
      memory: 256Mi

# Stops the nodes, but keeps their pods, so that kvctl can work on /data.
maintenance: false
