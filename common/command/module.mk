$(call library,common/command,format_floor.c batch.c batch_text.c key_text.c \
    bit_field.c bundle.c command.c features.c event_label.c \
    follow_up.c growth.c growth_bound.c key_space.c range_check.c reply.c \
    sequence_jump.c stamp.c write_history.c,common/base common/codec common/types,)
$(call unit_tests,common/command,test_batch test_bit_field \
    test_bundle test_command test_features test_event_label test_growth test_key_space \
    test_limits test_reply test_sequence_jump test_stamp test_write_history)
