$(call library,replicator/service,link_access.c node_options.c,common/base common/log common/codec\
    common/os common/lsm/view common/loop common/metrics common/ipc common/worker\
    replicator/protocol replicator/node replicator/audit replicator/writes\
    replicator/apply replicator/reads replicator/pubsub replicator/snapshots replicator/repair\
    replicator/membership,)
$(call program,replicator,replicator/service,main.c,replicator/service)
