$(call library,replicator/keys,\
    cluster_key.c key_exchange.c password_key.c,\
    replicator/protocol,\
    -lcrypto)
$(call unit_tests,replicator/keys,test_key_exchange)
