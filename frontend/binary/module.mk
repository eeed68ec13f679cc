$(call library,frontend/binary,\
    frame_access.c frame_backup.c frame_call.c frame_fence.c frame_figures.c \
    frame_info.c frame_jump.c frame_pending.c frame_protocol.c \
    frame_queued_reads.c frame_route.c frame_shard.c frame_snapshot.c \
    frame_values.c frame_watch.c,\
    common/engine/move frontend/core,)
$(call unit_tests,frontend/binary,\
    test_frame_call test_frame_pending,\
    tests/support/memory)
