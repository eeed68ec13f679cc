apiVersion: v2
name: kvstore
description: A durable, replicated, ordered key-value store that serves the Redis protocol
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.27.0-0"
