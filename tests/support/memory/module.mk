$(call library,tests/support/memory,memory_door.c memory_server.c\
    huge_elements.c memory_store.c resp_rows.c,\
    common/base common/command common/lsm/record common/shard frontend/protocol\
    frontend/binary frontend/redis storaged/apply,)
