$(call library,replicator/upgrade,reachability.c,common/base common/codec\
    common/os common/ipc config frontend/client replicator/protocol replicator/addresses,-ljansson)
