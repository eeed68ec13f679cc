$(call library,common/client/redis,\
    redis_address.c redis_client.c redis_reply.c redis_server.c retries.c,\
    common/protocols/resp common/client,)
$(call unit_tests,common/client/redis,\
    test_redis_address test_redis_reply test_retries)
