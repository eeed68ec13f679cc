$(call library,replicator/apply,applier.c cluster_floor.c store_requests.c,common/base\
    common/log common/command common/loop common/ipc common/worker replicator/node\
    replicator/audit replicator/writes,)
