$(call library,common/engine/shard,\
    batch_sequences.c move_state.c move_step.c shard_fence.c shard_info.c \
    shard_instance.c shard_map.c shard_message.c shard_report.c slot.c \
    slot_set.c slot_sizes.c slot_table.c,\
    common/engine/command,)
$(call unit_tests,common/engine/shard,\
    test_batch_sequences test_move_step test_shard_fence test_shard_map \
    test_slot test_slot_table)
