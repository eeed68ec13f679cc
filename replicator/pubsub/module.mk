$(call library,replicator/pubsub,inbox.c outbox.c relay.c relay_handover.c,\
    common/base common/handover common/log common/ipc common/loop\
    common/metrics common/net common/os common/pubsub replicator/protocol replicator/node replicator/apply,)
$(call unit_tests,replicator/pubsub,test_inbox test_outbox)
