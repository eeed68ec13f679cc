$(call library,replicator/apply,\
    applier.c cluster_floor.c log_features.c store_requests.c,\
    replicator/audit replicator/writes,)
