$(call library,frontend/client,client.c connection.c dial.c event_reader.c\
    failover.c node_identity.c shard_call.c store_mark.c,\
    common/base common/codec common/os common/shard common/tls frontend/protocol,)
$(call unit_tests,frontend/client,test_client test_dial test_event_reader,tests/support/memory)
