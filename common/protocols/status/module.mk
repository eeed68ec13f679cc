$(call library,common/protocols/status,\
    cluster_voters.c node_facts.c,\
    common/ipc common/health,\
    -ljansson)
