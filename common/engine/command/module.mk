$(call library,common/engine/command,\
    batch.c batch_text.c bit_field.c bundle.c command.c event_label.c \
    features.c fence.c follow_up.c format_floor.c growth.c growth_bound.c \
    import_failures.c key_space.c key_text.c range_check.c reply.c \
    sequence_jump.c stamp.c write_history.c,\
    common/engine/types,)
$(call unit_tests,common/engine/command,\
    test_batch test_bit_field test_bundle test_command test_event_label \
    test_features test_growth test_key_space test_reply test_sequence_jump \
    test_stamp test_write_history)
