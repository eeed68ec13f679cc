# make docs generates this file from common/worker/schema.def in the source.
#
# kvstore's configuration: every setting with its default. Remove or comment
# out the settings that you do not change, so that releases that lack them can
# also read the file. A setting needs its section line, such as "memory:".
# Precedence, highest first: flag, environment variable, this file, default.
# `man kvstore.yaml` has the range and the environment variable of each setting.
# `server -config FILE -print-config` shows each effective value and its source;
# `server -config FILE -check-config` checks whether a file is valid.
# After kvstore/kvstore.yaml, conf.d/*.yaml next to it is read, in name order.
#
# Sizes: 512KiB, 10MB, 1.5GiB. Durations: 500ms, 1.5s, 2m, 1h30m, 7d.
# Addresses: ":8080" is port 8080 on every interface, "127.0.0.1:0" any free
# port on this host only, "[::1]:8080" IPv6, off: disabled.
# Lists: "a, b", or a YAML list.

# Directory of the journal and the tables. Flag: -data-dir.
data_dir: ./data
# Directory on a tmpfs for memtables and sockets; auto: /run/kvstore under
# systemd, otherwise a directory in /dev/shm.
runtime_dir: auto
# This node's name; auto: the host name. Flag: -node-id.
node_id: auto

memory:
  # Memory for all processes of the node; auto: the limit of its control group,
  # or the machine's memory. Buffers, caches and the automatic numbers of
  # workers follow from it.
  limit: auto
  # Size at which a memtable is flushed. It is reduced if the disk or the
  # runtime directory is small. The default grows under load, if there is room.
  # Flag: -max-mem-size.
  max_mem_size: 10MB
  # Each worker's cache of decompressed blocks and verified table pages.
  cache_size: 32MiB

journal:
  # When a write is synced to disk; always: before it is acknowledged; interval:
  # every journal.sync_interval; never: when the kernel writes it back. With the
  # last two, a power failure can lose the most recent acknowledged writes. A
  # cluster always syncs.
  sync: always
  # Time between syncs if journal.sync is interval.
  sync_interval: 100ms
  # Size of one file of the journal, or of a cluster's log.
  segment_size: 16MiB

storage:
  # Compression of new tables, except for the newest 512 MiB or more. Values:
  # none, lz4, zstd.
  compression: none
  # Bytes per second at which the scrub reads tables to find corruption,
  # bypassing the page cache; 0: off.
  scrub_rate: 8MiB
  # Time from the start of one scrub of all tables to the start of the next.
  scrub_interval: 24h
  # Free disk space, including the reserve, below which only deletes and the
  # writes that drain a queue are accepted; 0: derived from the disk's size.
  disk_soft_limit: 0B
  # Free disk space below which no write is accepted; 0: derived from the disk's
  # size.
  disk_hard_limit: 0B
  # Disk space reserved in a file, so that flushes and compactions can run on a
  # full disk; 0: derived from the disk's size, at most 1/16 of it.
  disk_reserve: 0B

watch:
  # Memory for recent changes, from which watching clients resume; 0: watching
  # is disabled. The default holds about 100,000 small changes. At most 1/16 of
  # the runtime directory is used.
  history: 16MiB

backup:
  # Directory to which the journal, or a cluster's log, is copied for
  # point-in-time recovery; none: no archive. Put it on another disk than the
  # data. Its parent directory must exist.
  archive: none
  # How often new writes are copied to the archive. Losing the data disk can
  # lose the writes of this interval.
  archive_interval: 10s
  # How much of the journal is kept while the archive cannot be written; at most
  # 1/16 of the data disk.
  archive_backlog: 1GiB
  # Absolute path of the RDB file that SAVE and BGSAVE write; none: they are
  # refused. Its directory must exist. A cluster cannot use this setting.
  rdb_file: none
  # Pairs of seconds and changes after which backup.rdb_file is saved, such as
  # 3600 1 300 100. With rules, stopping the node also saves.
  rdb_rules: none

http:
  # Listen address of the REST API; off: disabled. Flag: -http-addr.
  addr: ":8080"
  # Number of HTTP workers; auto: half the processors that the server may use,
  # from 1 to 16, or fewer if memory is short. Workers beyond two per processor
  # get connections only when each of the others has 32.
  workers: auto
  # Time after which an idle connection is closed; 0: never.
  idle_timeout: 2m
  # Host names that a proxy on this host forwards. While auth.access is local, a
  # request must name one of these, an address, localhost or the host's name.
  # Otherwise any web page could reach the keys through a local browser.
  allowed_hosts: none

tcp:
  # Listen address of the Redis and binary protocols; off: disabled. Flag:
  # -tcp-addr.
  addr: ":9090"
  # Listen address for clients in Redis Cluster mode; off: disabled. In a
  # cluster, nodes redirect clients to this address, so include the host, as in
  # 10.0.0.1:7000. Flag: -tcp-cluster-addr.
  cluster_addr: off
  # Listen address for clients in Sentinel mode; off: disabled. Nodes send
  # clients to the host in tcp.addr or, if that has none, to the host given
  # here, as in kv1.example.com:26379. Flag: -tcp-sentinel-addr.
  sentinel_addr: off
  # Name of the master that clients in Sentinel mode ask for. Use the same value
  # on all nodes.
  sentinel_master: mymaster
  # HOST[:PORT[:SENTINEL_PORT]] at which clients in Sentinel mode reach this
  # node, as behind NAT; off: the listen addresses. PORT replaces the port of
  # tcp.addr, and SENTINEL_PORT that of tcp.sentinel_addr.
  sentinel_announce: off
  # Whether followers are listed as replicas and report that role, so that
  # clients can read from them. They still forward writes to the leader. Values:
  # no, yes.
  sentinel_replicas: no
  # Whether the Sentinel port names addresses without a login. SENTINEL FAILOVER
  # and all data still need one. Values: no, yes.
  sentinel_anonymous: no
  # When the Sentinel port of a node without a majority closes a connection, so
  # that the client tries another node; query: at a query for addresses; hello:
  # also at HELLO 3, for Lettuce; ping: also at PING and AUTH, which fails
  # health checks.
  sentinel_closes_at: hello
  # Path of a UNIX socket for local clients; off: disabled. It serves the same
  # protocols as tcp.addr, which may then be off. Flag: -tcp-socket.
  socket: off
  # File mode of tcp.socket; 600: the node's user may connect; 660: also its
  # group; 666: all users of this host. The modes 700, 770 and 777 mean the
  # same.
  socket_mode: 770
  # Number of workers for the Redis and binary protocols; auto: as for
  # http.workers.
  workers: auto
  # Time after which an idle connection is closed; 0: never.
  idle_timeout: 0
  # Whether INFO also has valkey_version:9.0.1, for clients that require it,
  # such as Open WebUI. Values: no, yes.
  valkey_version: no
  # Text of scores and of the numbers that scripts pass to commands; shortest:
  # 19.99, as in Redis 7.4; legacy: 19.989999999999998, as in Redis 7.0. Use the
  # same value on all nodes.
  number_format: shortest

scripts:
  # Number of workers that run scripts (EVAL); 0: Lua is disabled, and one
  # worker remains for commands such as PFADD and SORT. Runaway scripts delay
  # other scripts only if they occupy all workers.
  workers: 2
  # CPU time after which a script is aborted.
  timeout: 5s

search:
  # Maximum number of documents in one file of an index.
  segment_documents: 65536
  # Whether the connections that outrun a queried index wait for it; no: writes
  # never wait, and queries may fail during an import. Values: yes, no.
  pace_writes: yes

metrics:
  # Listen address of metrics, health checks and the status page; off: disabled.
  # Flag: -metrics-addr.
  addr: ":2112"
  # Which other hosts may read the metrics; auth: as auth.access implies, and a
  # user must be allowed to run INFO; local: none; open: all; token: those that
  # present the token in metrics.token_file.
  access: auth
  # File that contains the token for metrics.access.
  token_file: none
  # Metrics of consumer groups; names: labelled with streams and groups; totals:
  # summed for each database; off: none; auto: names if every client of the
  # metrics can also read keys without a login, otherwise totals.
  consumer_groups: auto

auth:
  # Who may connect; local: only this host; open: any host; users: authenticated
  # users.
  access: local
  # Which ports admit other hosts, unless auth.access is open; auto: all if
  # auth.access is users, otherwise none; tcp: only tcp.addr, and without a
  # login if auth.access is local.
  other_hosts: auto
  # Name of the first user, which has the configured password, and is created
  # with full permissions.
  user: default
  # File with the first user's password; sets auth.access to users.
  password_file: none
  # The first user's password, if a file is not possible; sets auth.access to
  # users.
  password: none

tls:
  # PEM file: the certificate presented to clients, followed by any intermediate
  # CA certificates; none: no TLS.
  certificate: none
  # PEM file: the certificate's private key.
  key: none
  # PEM file: the CA whose certificates authenticate clients.
  authority: none
  # Whether clients on other hosts must use TLS. Values: no, yes.
  required: no

limits:
  # Maximum connections per worker; at most ulimit -n minus 32.
  connections: 10000
  # Maximum connections from one address to a worker; 0: no limit.
  address_connections: 0
  # Requests per second for one user or, without a login, one address; 0: no
  # limit.
  client_requests: 0
  # Bytes per second in the requests and replies of one user or address; 0: no
  # limit.
  client_bytes: 0B
  # Memory of one worker for subscriptions, CLIENT TRACKING prefixes, and the
  # keys of WATCH and of blocked commands. One connection may use half of it.
  client_memory: 256MiB
  # How long a request may take to arrive after its first byte.
  request_timeout: 30s
  # Number of databases, numbered from 0.
  databases: 16
  # Size of the data in all databases without a size of their own; 0: no limit.
  # Keys and values count, whether on disk or in memory. CONFIG SET and kvctl
  # limit set override this setting, the policy and limits.database_sizes. Flag:
  # -maxmemory.
  maxmemory: 0B
  # Which keys are evicted at limits.maxmemory. The allkeys policies evict any
  # key, the volatile policies only keys that expire, and noeviction refuses
  # writes. Values: noeviction, allkeys-lru, allkeys-lfu, allkeys-lrm,
  # allkeys-random, volatile-lru, volatile-lfu, volatile-lrm, volatile-random,
  # volatile-ttl. Flag: -maxmemory-policy.
  maxmemory_policy: noeviction
  # Sizes and policies of single databases, such as 1=10GB:allkeys-lru, 2=500MB.
  database_sizes: none
  # Maximum size of a key.
  key_size: 65535B
  # Maximum size of a value.
  value_size: 16MiB
  # Maximum size of a batch or transaction.
  batch_size: 64MiB
  # Whether to allow commands whose keys are in several hash slots. Use refuse
  # to test an application for Redis Cluster.
  cross_slot: allow
  # Size of the writes that a worker queues while storaged is down.
  park_size: 64MiB
  # How long a request waits before it fails: for storaged, for eviction or
  # compaction, for a slot's owner, or for a script's commit.
  park_timeout: 10s

supervisor:
  # How long workers may take to stop before they are killed.
  stop_timeout: 20s
  # Time without a heartbeat after which a worker is considered stuck and is
  # killed. During a long start or batch, a worker sends heartbeats as long as
  # it makes progress.
  heartbeat_timeout: 30s
  # Delay before a worker's second restart, doubled for each further one. The
  # first restart is immediate.
  restart_delay: 50ms
  # Upper limit of the restart delay. A frontend, script worker or exporter that
  # had become ready waits at most four times supervisor.restart_delay.
  restart_delay_max: 10s

log:
  # Lowest level that is logged. Values: debug, info, warn, error.
  level: info

cluster:
  # Address at which peers reach this node; none: standalone. For example,
  # :10001. Flag: -replication-addr.
  replication_addr: none
  # Comma-separated nodes, each host:port or name=host:port; may include this
  # node. All nodes can therefore use the same list. Flag: -peers.
  peers: none
  # File that lists all nodes, in place of cluster.peers. The leader adds,
  # replaces and removes members to match it.
  members_file: none
  # Nodes that must have a write on disk before it is acknowledged. The value is
  # majority, or any number from the majority to all. The largest value among
  # the members applies. Flag: -quorum-size.
  quorum_size: majority
  # Preference for this node as the leader. A leader hands over to a healthy
  # voter with a higher value.
  leader_priority: 0
  # Time without a message from the leader after which a new one is elected;
  # must span several heartbeats.
  election_timeout: 500ms
  # Interval between the leader's heartbeats; the smallest value among the
  # members applies.
  heartbeat: 50ms
  # How long a write waits for a quorum before its outcome is reported as
  # unknown.
  write_timeout: 5s
  # PEM file: certificate for this node's name; none: the cluster key secures
  # the links. Also set cluster.tls_key and cluster.tls_authority. Renewed files
  # are reloaded automatically.
  tls_certificate: none
  # PEM file: the certificate's private key.
  tls_key: none
  # PEM file: the CA that signed the peers' certificates.
  tls_authority: none
  # Whether peers need certificates once this node has one. Use no while a
  # cluster switches to certificates. Values: yes, no.
  tls_required: yes
  # Bytes per second of each node's data that are compared with the other nodes;
  # 0: off.
  audit_rate: 8MiB
  # How often the nodes compare all their data.
  audit_interval: 24h
  # Default consistency of reads; quorum: sees every acknowledged write; lease:
  # the same without a round trip to other nodes, provided that their clocks run
  # at the same rate; local: reads this node's copy.
  read_consistency: quorum

shards:
  # Whether the node belongs to a sharded deployment. It then runs the sharder,
  # and serves keys only after kvctl shard init. Values: no, yes.
  enabled: no
  # HOST[:PORT[:CLUSTER_PORT[:HTTP_PORT]]] at which other shards and redirected
  # clients reach this node; off: the listen addresses. Omitted ports are the
  # listening ones.
  announce: off
  # User as which this node logs in to other shards; auto: auth.user. It needs
  # the permission acl|setuser on every shard. Forwarded messages count against
  # its limits.client_requests and limits.client_bytes, so with those limits,
  # use a user that no application shares.
  user: auto
  # File with the password of shards.user; none: the first user's password.
  password_file: none
  # The password of shards.user, if a file is not possible.
  password: none
  # Whether to connect to other shards with TLS; auto: if tls.certificate or
  # shards.tls_authority is set. Values: auto, yes, no.
  tls: auto
  # PEM file: the CA that signed the other shards' certificates; none:
  # tls.authority, or else the system's CAs.
  tls_authority: none
