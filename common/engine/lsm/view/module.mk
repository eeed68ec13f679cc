$(call library,common/engine/lsm/view,\
    control.c control_monitor.c held_entry.c memtable_cover.c memtable_place.c \
    table_run.c view.c view_changes.c view_description.c view_hidden.c \
    view_history.c view_largest.c view_lookup.c view_publisher.c \
    view_read_ahead.c view_reader.c view_sample.c view_scan.c,\
    common/store common/engine/shard common/engine/lsm/memtable \
    common/engine/lsm/table,)
$(call unit_tests,common/engine/lsm/view,\
    test_concurrent_readers test_control test_table_run test_view \
    test_view_description test_view_largest test_view_reader \
    test_view_recycling test_view_scan)
