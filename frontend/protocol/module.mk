$(call library,frontend/protocol,consistency.c frame.c frame_event.c frame_export.c frame_request.c frame_reply.c frame_slots.c,\
    common/base common/codec common/shard,)
$(call unit_tests,frontend/protocol,test_frame test_frame_event test_frame_slots)
