$(call library,common/protocols/workers,\
    apply_message.c backup_request.c save_state.c script_batch.c \
    script_change.c script_counts.c script_message.c write_hold.c,\
    common/ipc common/engine/command,)
$(call unit_tests,common/protocols/workers,\
    test_apply_message test_save_state test_script_batch test_script_message,\
    tests/support/ipc)
