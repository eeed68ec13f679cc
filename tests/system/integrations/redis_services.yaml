# Services as Compose files have them for Redis and Valkey, for test_redis_image.
# `x-test` says how a client in another container connects.
services:
  plain:
    image: redis:7-alpine
    ports: ["6379:6379"]
    x-test: {needs_open: true}

  persistent:
    image: redis:7
    restart: always
    command: redis-server --appendonly yes --requirepass s3cret
    volumes: ["aof:/data"]
    healthcheck:
      test: [CMD, redis-cli, -a, s3cret, --raw, incr, ping]
    x-test: {password: s3cret, imports: aof}

  snapshots:
    image: redis:6.2-alpine
    command: redis-server --save 20 1 --loglevel warning
    volumes: ["rdb:/data"]
    healthcheck:
      test: [CMD-SHELL, "redis-cli ping | grep -q PONG"]
    x-test: {needs_open: true, imports: rdb}

  cache:
    image: redis:8
    command: [--maxmemory, 256mb, --maxmemory-policy, allkeys-lru, --save, "",
              --appendonly, "no"]
    volumes: ["rdb:/data"]
    healthcheck:
      test: '[ "$$(redis-cli ping)" = PONG ]'
    x-test:
      needs_open: true
      imports: rdb
      config: {maxmemory: "268435456", maxmemory-policy: allkeys-lru}

  configured:
    image: redis:7.2
    command: [redis-server, /usr/local/etc/redis/redis.conf]
    volumes: ["./redis.conf:/usr/local/etc/redis/redis.conf:ro", "fresh:/data"]
    healthcheck:
      test: [CMD, redis-cli, -p, "6380", --pass, "from file", ping]
    x-test:
      password: from file
      port: 6380
      config: {databases: "4", timeout: "300", notify-keyspace-events: xE}

  shell:
    image: redis:alpine
    environment:
      CACHE_PASSWORD: from-shell
    command: [sh, -c, 'redis-server --requirepass "$$CACHE_PASSWORD"']
    healthcheck:
      test: [CMD-SHELL, "redis-cli -a $$CACHE_PASSWORD ping | grep PONG"]
    x-test: {password: from-shell}

  variable:
    image: redis:latest
    environment: [REDIS_PASSWORD=from-variable, REDISCLI_AUTH=from-variable]
    volumes: ["./bound:/data"]
    healthcheck:
      test: [CMD, redis-cli, ping]
    x-test: {password: from-variable}

  secret:
    image: redis:7
    secrets: [password]
    entrypoint: [/bin/bash, -c]
    command: ['exec redis-server --requirepass "$$(cat /run/secrets/password)"']
    healthcheck:
      test: [CMD, bash, -c,
             '[[ $$(redis-cli -a "$$(cat /run/secrets/password)" ping) == PONG ]]']
    x-test: {password: from-secret}

  valkey:
    image: valkey/valkey:8-alpine
    command: valkey-server --save 30 1 --io-threads 4
    environment:
      VALKEY_EXTRA_FLAGS: --requirepass from-flags --databases 2
      VALKEYCLI_AUTH: from-flags
    volumes: ["rdb:/data"]
    healthcheck:
      test: [CMD-SHELL, "valkey-cli ping | grep PONG"]
    x-test: {password: from-flags, imports: rdb, config: {databases: "2"}}

  unprivileged:
    image: valkey/valkey:9
    user: "1000:1000"
    read_only: true
    secrets: [password]
    environment:
      VALKEY_PASSWORD_FILE: /run/secrets/password
    command: valkey-server --unixsocket /data/valkey.sock --unixsocketperm 770
    volumes: ["fresh:/data"]
    healthcheck:
      test: >-
        valkey-cli -s /data/valkey.sock -a "$$(cat /run/secrets/password)" ping
        | grep PONG
    x-test: {password: from-secret, uid: 1000}

volumes:
  aof:
  rdb:
  fresh:

secrets:
  password:
    file: ./password.txt
