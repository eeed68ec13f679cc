$(call library,common/engine/reader,\
    buckets.c key_level.c key_reader.c lookups.c node_cache.c pin_timer.c \
    read_times.c slot_census.c sparse_scan.c stored_map.c tcp_reader.c \
    use_history.c value_chunks.c value_view.c write_status.c,\
    common/ipc common/engine/lsm/view common/engine/quota,)
$(call unit_tests,common/engine/reader,test_key_level test_read_times \
    test_tcp_reader)
$(call unit_tests,common/engine/reader,test_node_cache,tests/support/memory)
