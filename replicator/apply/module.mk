$(call library,replicator/apply,applier.c new_cluster.c store_requests.c table_format.c,common/base\
    common/log common/command common/loop common/ipc replicator/node\
    replicator/audit replicator/writes,)
