$(call library,common/protocols/binary,\
    consistency.c frame.c frame_event.c frame_export.c frame_reply.c \
    frame_request.c frame_slots.c,\
    common/engine/shard,)
$(call unit_tests,common/protocols/binary,\
    test_frame test_frame_event test_frame_slots)
