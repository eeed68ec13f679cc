$(call library,common/engine/apply,\
    apply.c deferred_edits.c evaluate.c held_value.c node_pool.c ownership.c \
    store_format.c undo_log.c write_limits.c write_set.c writers.c \
    collections/field_schedule.c collections/inline_value.c \
    collections/large_entries.c collections/large_nodes.c \
    collections/large_value.c collections/open_head.c \
    collections/ordered_value.c collections/part_prefetch.c \
    collections/removed_elements.c \
    commands/look_ahead.c commands/step.c commands/step_ownership.c \
    commands/step_query.c \
    hashes/bucket_merge.c hashes/bucket_order.c hashes/bucket_resize.c \
    hashes/bucket_search.c \
    hashes/deadline_index.c hashes/field_edit.c hashes/hash_value.c \
    hashes/large_buckets.c hashes/sparse_hash.c hashes/timed_hash_value.c \
    lists/list_search.c lists/list_value.c \
    moves/move_apply.c moves/move_entries.c moves/move_piece.c \
    sorted_sets/member_scores.c sorted_sets/score_range.c \
    sorted_sets/sorted_set_edits.c sorted_sets/sorted_set_value.c \
    streams/group_acks.c streams/group_deliveries.c streams/group_filter.c \
    streams/group_value.c streams/group_work.c streams/record_edits.c \
    streams/stream_value.c \
    strings/chunked_value.c strings/edits.c,\
    common/engine/shard common/engine/lsm/record,)
$(call unit_tests,common/engine/apply,\
    strings/test_opaque_value,\
    common/engine/quota tests/support/apply)
$(call unit_tests,common/engine/apply,\
    test_raw_mutations test_write_limits \
    hashes/test_bucket_cuts hashes/test_bucket_order hashes/test_sparse_hash,\
    common/engine/reader tests/support/memory)
$(call unit_tests,common/engine/apply,\
    test_apply test_apply_limits test_commands test_deferred_edits \
    test_in_place test_node_pool test_ownership test_released_results \
    test_replay test_store_format test_transactions test_types test_write_set \
    test_writers \
    commands/test_look_ahead commands/test_step_query \
    hashes/test_timed_hash \
    lists/test_list_value \
    sorted_sets/test_sorted_set_value \
    streams/test_group_digests \
    streams/test_group_references streams/test_groups streams/test_streams \
    strings/test_chunked_value,\
    tests/support/apply)
