$(call library,common/client,\
    client.c connection.c dial.c event_reader.c failover.c node_identity.c \
    shard_call.c store_mark.c,\
    common/tls common/protocols/binary,)
$(call unit_tests,common/client,\
    test_client test_event_reader,\
    common/engine/reader tests/support/memory)
$(call unit_tests,common/client,test_dial,tests/support/memory)
