$(call library,common/protocols/rdb,\
    crc64.c dump_groups.c dump_stream.c export_rdb.c function_dump.c rdb.c \
    rdb_bitmap.c rdb_file.c rdb_foreign.c rdb_input.c rdb_module.c \
    rdb_templates.c rdb_value.c redis_pack.c resp_dump.c type_rdb.c \
    previous_dump.c redis_guard.c,\
    common/log common/protocols/binary,)
$(call unit_tests,common/protocols/rdb,test_resp_dump)
