$(call library,replicator/upgrade,\
    reachability.c,\
    common/ipc common/client replicator/addresses,\
    -ljansson)
