{{- $name := include "kvstore.name" . }}
# The Service for clients routes to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "kvstore.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "kvstore.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := include "kvstore.clientPorts" . | fromYaml }}
    - name: {{ $port }}
      port: {{ $number }}
    {{- end }}
---
# The nodes find each other through this Service, even before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "kvstore.selector" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "kvstore.selector" . | nindent 4 }}
  ports:
    - name: replication
      port: 10001
    - name: metrics
      port: 2112
