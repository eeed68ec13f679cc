$(call library,storaged/apply,\
    group_acks.c group_deliveries.c group_value.c group_work.c record_edits.c \
    chunked_value.c deferred_edits.c group_filter.c sorted_set_edits.c \
    apply.c edits.c evaluate.c deadline_index.c field_edit.c field_schedule.c \
    timed_hash_value.c hash_value.c large_buckets.c large_entries.c \
    large_value.c list_search.c list_value.c look_ahead.c member_scores.c \
    ordered_value.c removed_elements.c score_range.c sorted_set_value.c step.c \
    bucket_merge.c large_nodes.c node_pool.c open_head.c part_prefetch.c \
    held_value.c inline_value.c move_apply.c move_entries.c move_piece.c ownership.c \
    bucket_resize.c bucket_search.c sparse_hash.c step_ownership.c \
    undo_log.c store_format.c stream_value.c write_limits.c write_set.c writers.c,\
    common/base common/codec common/types common/command common/shard common/lsm/record,)
$(call unit_tests,storaged/apply,\
    test_chunked_value test_deferred_edits test_group_references \
    test_apply test_apply_limits test_commands test_groups test_list_value \
    test_in_place test_node_pool test_opaque_value test_ownership \
    test_look_ahead test_released_results test_replay \
    test_sorted_set_value test_store_format test_streams \
    test_timed_hash test_transactions test_types test_write_set \
    test_writers,tests/support/apply)
$(call unit_tests,storaged/apply,\
    test_bucket_cuts test_raw_mutations test_sparse_hash test_write_limits,\
    tests/support/memory)
