# The manifest that earlier releases shipped. Users' copies of it must keep
# working with new images, so do not update it.
apiVersion: v1
kind: Secret
metadata:
  name: kvstore
stringData:
  password: change-me
---
# The service for clients: it routes to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: kvstore
  labels:
    app: kvstore
spec:
  selector:
    app: kvstore
  ports:
    - name: http
      port: 8080
    - name: redis
      port: 9090
---
# The nodes find each other through this service, even before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: kvstore-nodes
  labels:
    app: kvstore
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: kvstore
  ports:
    - name: replication
      port: 10001
    - name: metrics
      port: 2112
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvstore
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: kvstore
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvstore
  labels:
    app: kvstore
spec:
  replicas: 3
  serviceName: kvstore-nodes
  # No node is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: kvstore
  template:
    metadata:
      labels:
        app: kvstore
    spec:
      terminationGracePeriodSeconds: 30
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: kvstore
      containers:
        - name: kvstore
          image: kvstore:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: KVSTORE_PASSWORD_FILE
              value: /run/secrets/kvstore/password
            - name: KVSTORE_REPLICATION_ADDR
              value: ":10001"
            - name: KVSTORE_PEERS
              value: >-
                kvstore-0=kvstore-0.kvstore-nodes:10001,
                kvstore-1=kvstore-1.kvstore-nodes:10001,
                kvstore-2=kvstore-2.kvstore-nodes:10001
            # The probes come from another host. No key or value is shown there.
            - name: KVSTORE_METRICS_ACCESS
              value: open
          ports:
            - name: http
              containerPort: 8080
            - name: redis
              containerPort: 9090
            - name: metrics
              containerPort: 2112
            - name: replication
              containerPort: 10001
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /data
            - name: memtables
              mountPath: /dev/shm
            - name: password
              mountPath: /run/secrets/kvstore
              readOnly: true
      volumes:
        - name: memtables
          emptyDir:
            medium: Memory
            sizeLimit: 256Mi
        - name: password
          secret:
            secretName: kvstore
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
