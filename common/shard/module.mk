$(call library,common/shard,batch_sequences.c shard_fence.c shard_info.c shard_instance.c shard_map.c shard_message.c shard_report.c\
    move_state.c move_step.c slot.c slot_set.c slot_sizes.c slot_table.c,\
    common/base common/codec common/types common/command,)
$(call unit_tests,common/shard,test_batch_sequences test_move_step test_shard_fence test_shard_map\
    test_slot test_slot_table)
