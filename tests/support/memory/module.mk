$(call library,tests/support/memory,memory_door.c memory_server.c\
    huge_elements.c memory_store.c resp_rows.c,\
    common/base common/engine/command common/engine/lsm/record common/engine/shard common/protocols/binary\
    frontend/binary frontend/redis common/engine/apply,)
