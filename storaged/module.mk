$(call library,storaged,\
    engine.c recovery.c \
    adoption/adoption.c \
    bootstrap/bootstrap.c bootstrap/closed_store.c bootstrap/rewound.c \
    checkpoint/checkpoint.c checkpoint/checkpoint_files.c \
    clock/leap_file.c clock/store_clock.c \
    commit/applied.c commit/changes.c commit/clock_tick.c \
    commit/crash_tracker.c commit/entry.c commit/index_feed.c commit/write.c \
    compaction/coalesce.c compaction/compaction.c compaction/garbage.c \
    compaction/leaks.c compaction/pick.c compaction/plan.c \
    compaction/reclaim.c compaction/rewrite.c compaction/shortage.c \
    compaction/unhidden.c \
    manifest/catalog.c manifest/damage_list.c manifest/edit.c \
    manifest/manifest.c manifest/shard_files.c manifest/table_file.c \
    options/shard_config.c options/space.c \
    scheduler/admission.c scheduler/compaction_job.c scheduler/compactor.c \
    scheduler/disk_space.c scheduler/flush_job.c scheduler/garbage_survey.c \
    scheduler/leak_search.c scheduler/memtable_job.c scheduler/rewrite_job.c \
    scheduler/scheduler.c scheduler/start_merge.c scheduler/task.c \
    scheduler/write_load.c scheduler/write_throttle.c \
    scrub/scrub.c scrub/suspects.c \
    tree/expired_keys.c tree/memtable_pool.c tree/quarantine.c \
    tree/release_queue.c tree/removal.c tree/tree.c \
    usage/cold_writes.c usage/disk_pressure.c usage/live_size.c \
    usage/quota_policy.c usage/size_scan.c usage/size_tracker.c usage/usage.c,\
    common/log common/metrics common/engine/lsm/view common/engine/journal \
    common/engine/feed common/engine/quota common/engine/apply,)
$(call unit_tests,storaged,\
    clock/test_leap_file \
    compaction/test_coalesce compaction/test_garbage compaction/test_pick \
    compaction/test_pick_damage compaction/test_reclaim \
    compaction/test_rewrite compaction/test_shortage \
    manifest/test_manifest \
    options/test_space \
    scheduler/test_admission scheduler/test_task \
    tree/test_quarantine tree/test_release_queue tree/test_tree \
    usage/test_cold_writes usage/test_disk_pressure usage/test_live_size \
    usage/test_quota_policy usage/test_size_tracker)
$(call unit_tests,storaged,test_golden test_golden_ordered,tests/support/apply)
