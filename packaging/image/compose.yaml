# One node, for `docker compose up -d` or `podman-compose up -d`, after
#   docker load -i kvstore-image-amd64.tar    # or -arm64.tar
#   openssl rand -hex 16 >password.txt
# Clients in other containers or on other hosts log in with that password:
#   redis-cli -p 9090 -a "$(cat password.txt)" set a b
#   curl -u "default:$(cat password.txt)" localhost:8080/a
# The file must be world-readable, so that the container's user can read it.
services:
  kvstore:
    image: kvstore
    hostname: kvstore # the node's name
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      KVSTORE_PASSWORD_FILE: /run/secrets/password
    secrets:
      - password
    ports:
      - "8080:8080" # HTTP
      - "9090:9090" # Redis and binary
    volumes:
      - data:/data
    shm_size: 256mb # memtables
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges:true
    healthcheck:
      test: [CMD, kvctl, status]
      interval: 10s
      timeout: 5s
      start_period: 60s

volumes:
  data:

secrets:
  password:
    file: password.txt
