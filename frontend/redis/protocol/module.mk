$(call library,frontend/redis/protocol,\
    bridge_format.c reply_json.c crc64.c dump_stream.c rdb.c rdb_file.c rdb_input.c rdb_value.c \
    redis_pack.c resp_dump.c resp_inline.c resp_parser.c resp_reply.c resp_writer.c \
    resp_stream_id.c function_dump.c dump_groups.c type_rdb.c \
    export_rdb.c grisu.c rdb_module.c resp_number.c,\
    common/base common/codec common/types frontend/protocol,)
$(call unit_tests,frontend/redis/protocol,\
    test_resp_dump test_resp_number test_resp_parser\
    test_resp_reply test_resp_writer)
