$(call library,common/protocols/resp,\
    bridge_format.c grisu.c reply_json.c resp_inline.c resp_number.c \
    resp_parser.c resp_reply.c resp_stream_id.c resp_writer.c,\
    common/protocols/binary,)
$(call unit_tests,common/protocols/resp,\
    test_resp_number test_resp_parser test_resp_reply test_resp_writer)
