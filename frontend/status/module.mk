$(call library,frontend/status,cluster_voters.c node_facts.c,\
    common/base common/codec common/os common/store common/health common/ipc,-ljansson)
