$(call library,common/net,\
    cipher.c connection_share.c listener.c net.c spool_file.c spool_handover.c \
    stream.c stream_handover.c stream_hold.c stream_read_ahead.c \
    stream_shared.c stream_source.c stream_spool.c stream_timeouts.c,\
    common/log common/handover common/loop,)
$(call unit_tests,common/net,\
    test_cipher test_listener test_spool_file test_stream_hold \
    test_stream_pause)
$(call unit_tests,common/net,\
    test_connection_share test_stream,\
    tests/support/loop)
