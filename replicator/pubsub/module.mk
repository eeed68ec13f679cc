$(call library,replicator/pubsub,\
    inbox.c outbox.c relay.c,\
    common/pubsub replicator/apply,)
$(call unit_tests,replicator/pubsub,test_inbox test_outbox)
