$(call library,replicator/apply,applier.c cluster_floor.c log_features.c store_requests.c,common/base\
    common/log common/command common/store common/loop common/ipc common/worker replicator/node\
    replicator/audit replicator/writes,)
