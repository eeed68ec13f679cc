$(call library,replicator/bootstrap,\
    bootstrap.c first_log.c own_data.c recovery.c replica_file.c \
    superseded_file.c,\
    config replicator/protocol replicator/log,)
$(call unit_tests,replicator/bootstrap,\
    test_bootstrap test_bootstrap_clusters test_first_log test_own_data \
    test_recovery test_superseded_file test_replica_file)
