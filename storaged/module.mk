$(call library,storaged,engine.c recovery.c options/shard_config.c options/space.c \
    adoption/adoption.c \
    checkpoint/checkpoint.c checkpoint/checkpoint_files.c \
    clock/leap_file.c clock/store_clock.c \
    commit/applied.c commit/changes.c commit/clock_tick.c commit/crash_tracker.c \
    commit/entry.c commit/index_feed.c commit/write.c \
    compaction/coalesce.c compaction/compaction.c compaction/garbage.c \
    compaction/leaks.c compaction/pick.c compaction/plan.c compaction/unhidden.c \
    compaction/reclaim.c compaction/rewrite.c compaction/shortage.c \
    bootstrap/bootstrap.c bootstrap/closed_store.c bootstrap/rewound.c \
    manifest/catalog.c manifest/damage_list.c manifest/edit.c \
    manifest/manifest.c manifest/shard_files.c manifest/table_file.c \
    scheduler/admission.c scheduler/compaction_job.c scheduler/disk_space.c \
    scheduler/compactor.c scheduler/garbage_survey.c scheduler/start_merge.c \
    scheduler/write_throttle.c \
    scheduler/flush_job.c scheduler/leak_search.c scheduler/memtable_job.c \
    scheduler/rewrite_job.c scheduler/scheduler.c \
    scheduler/task.c scheduler/write_load.c scrub/scrub.c scrub/suspects.c \
    tree/expired_keys.c tree/quarantine.c tree/removal.c tree/tree.c \
    tree/release_queue.c tree/tree_links.c \
    tree/memtable_pool.c tree/tree_manifest.c tree/tree_spare.c \
    usage/cold_writes.c usage/live_size.c \
    usage/disk_pressure.c usage/quota_policy.c usage/size_scan.c usage/usage_disk.c \
    usage/size_tracker.c usage/usage.c usage/usage_quotas.c usage/usage_uses.c \
    usage/usage_writes.c,\
    common/base common/executor common/log common/codec common/os common/store \
    common/command common/lsm/record common/lsm/memtable common/lsm/table \
    common/lsm/view common/journal common/metrics common/feed common/quota \
    storaged/apply,)
$(call unit_tests,storaged,clock/test_leap_file compaction/test_pick \
    compaction/test_pick_damage compaction/test_reclaim \
    compaction/test_coalesce compaction/test_garbage compaction/test_rewrite compaction/test_shortage \
    manifest/test_manifest scheduler/test_admission options/test_space \
    scheduler/test_task tree/test_release_queue \
    tree/test_quarantine tree/test_tree \
    usage/test_cold_writes usage/test_live_size \
    usage/test_disk_pressure usage/test_quota_policy usage/test_size_tracker)
$(call unit_tests,storaged,test_golden test_golden_ordered,tests/support/apply)
