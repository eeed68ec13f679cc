$(call library,frontend/kvctl,\
    completion.c run.c \
    backup/backup_archive.c backup/deletion_log.c backup/backup_source.c backup/backup_verbs.c \
    backup/backup_create.c backup/backup_keys.c restore/salvage_verb.c \
    backup/backup_bucket.c backup/backup_report.c \
    backup/backup_options.c bucket/bucket_parts.c \
    bucket/bucket_catalog.c bucket/bucket_download.c bucket/bucket_index.c \
    bucket/bucket_meter.c bucket/bucket_prune.c \
    bucket/damage_flag.c \
    bucket/bucket_reuse.c bucket/bucket_upload.c \
    bucket/bucket_archive.c bucket/bucket_timelines.c bucket/timeline_state.c \
    bucket/archive_piece.c bucket/piece_builder.c \
    bucket/piece_chain.c bucket/record_summary.c bucket/segment_cursor.c \
    bucket/segment_image.c bucket/timeline_download.c bucket/timeline_match.c \
    bucket/timeline_objects.c bucket/timeline_prune.c bucket/timeline_rebuild.c \
    bucket/timeline_scan.c bucket/timeline_segments.c \
    follow/follow_persist.c \
    bucket/provenance.c bucket/provenance_query.c bucket/node_watch.c \
    shard/restore_record.c \
    follow/follow_verb.c bucket/archive_spool.c bucket/timeline_upload.c \
    backup/backup_tracking.c follow/follow_activity.c follow/follow_backup.c \
    follow/follow_check.c follow/follow_rivals.c follow/follow_schedule.c \
    cli/amount_text.c cli/arguments.c cli/kvctl.c cli/output.c cli/progress.c \
    cli/connections_text.c \
    cli/privacy.c cli/secret_file.c cli/switch_answer.c cli/time_text.c cli/verbs.c \
    cluster/cluster.c cluster/cluster_advice.c cluster/cluster_drain.c \
    cluster/cluster_recover.c cluster/cluster_upgrade.c cluster/cluster_verbs.c \
    connect/client_config.c connect/control.c connect/node_client.c \
    connect/redis_login.c connect/sink.c connect/stored_indexes.c \
    data/data_verbs.c data/delete_verb.c data/watch_command.c \
    data/command_call.c data/command_verb.c data/document_verbs.c data/search_verbs.c \
    data/merged_scan.c data/watch_verb.c \
    db/cluster_log.c db/db_verbs.c db/dump_verb.c \
    export/export_redis.c export/export_switch.c export/export_verb.c \
    export/export_json.c export/export_libraries.c export/export_pipe.c \
    export/export_source.c export/export_target.c \
    export/export_volume.c export/export_writer.c cli/temporary_file.c \
    formats/aof_files.c formats/import_commands.c formats/import_contents.c \
    formats/import_csv.c formats/import_item.c \
    formats/import_json.c formats/import_rdb.c formats/import_reader.c \
    formats/import_rows.c formats/long_line.c \
    import/import_aof.c import/import_redis.c \
    import/import_scan.c import/import_verb.c \
    import/import_finish.c db/unfinished_import.c \
    live/live_compare.c live/live_compare_chunks.c live/live_compare_large.c live/live_compare_libraries.c \
    live/live_documents.c live/live_group.c live/live_import.c live/live_report.c live/live_snapshot.c \
    live/live_switch.c live/redis_check.c live/source_check.c \
    loader/import_documents.c loader/import_indexes.c loader/import_run.c loader/import_targets.c \
    connect/crash_report.c node/backup_claim.c node/doctor.c node/limit_verbs.c node/password_report.c node/refused_files.c \
    node/facts_source.c connect/ignored_endpoint.c connect/remote_facts.c \
    node/collection_sweep.c \
    node/index_verbs.c node/node_verbs.c node/worker_restart.c node/table_verbs.c node/user_verbs.c \
    restore/backup_tar.c restore/history.c restore/list_verbs.c \
    restore/log_verb.c restore/offer_text.c restore/place_bucket.c \
    restore/place_local.c restore/planner_candidates.c \
    restore/planner_rivals.c restore/planner_shards.c \
    restore/planner_sources.c restore/prune_spare.c restore/prune_verb.c \
    restore/restore_act.c restore/restore_offers.c restore/restore_plan.c \
    restore/restore_shards.c restore/restore_store.c restore/restore_target.c \
    restore/restore_verbs.c restore/survey.c restore/survey_read.c \
    restore/survey_sets.c \
    shard/local_shard.c shard/shard_change.c \
    shard/byte_balance.c shard/move_backlog.c shard/move_sizes.c \
    shard/move_cancel.c shard/move_checks.c shard/move_meter.c shard/move_plan.c \
    shard/move_report.c shard/move_run.c shard/move_stalls.c \
    shard/move_verbs.c shard/rejoin_moves.c \
    shard/rejoin_slots.c shard/shard_add.c shard/shard_figures.c shard/shard_joining.c \
    shard/shard_removal.c shard/slot_text.c \
    shard/deployment.c shard/shard_addresses.c shard/shard_init.c shard/shard_link.c \
    shard/shard_problems.c shard/shard_rejoin.c shard/shard_settings.c \
    shard/shard_status.c shard/shard_sync.c shard/shard_writes.c shard/shard_selection.c \
    shard/restored_slots.c shard/shard_assembly.c \
    shard_backup/backup_sets.c \
    shard_backup/checkpoint_mirror.c shard_backup/common_moment.c \
    shard_backup/remote_store.c \
    shard_backup/set_create.c shard_backup/set_prune.c \
    trace/follow.c trace/top_counts.c trace/top_model.c trace/top_report.c \
    trace/top_verb.c trace/trace_line.c trace/trace_verb.c,common/base common/revision common/log\
    common/shard common/move common/codec common/os common/loop common/ipc config\
    frontend/core frontend/access frontend/client frontend/protocol frontend/redis/protocol frontend/status frontend/search/request frontend/kvctl/migration frontend/kvctl/s3 storaged/inspect storaged/backup storaged/archive replicator/bootstrap,-ljansson -lnng -l:liblua5.1.a -lm)
$(call program,kvctl,frontend/kvctl,main.c,frontend/kvctl)
$(call unit_tests,frontend/kvctl,\
    bucket/test_provenance \
    bucket/test_bucket_index bucket/test_timeline_state \
    bucket/test_archive_piece bucket/test_piece_chain \
    cli/test_output cli/test_time_text cluster/test_cluster_advice \
    connect/test_client_config data/test_watch_verb \
    formats/test_import_rdb formats/test_import_reader \
    shard/test_byte_balance \
    shard/test_move_backlog shard/test_move_plan shard/test_rejoin_slots test_keys \
    test_kvctl trace/test_top_counts trace/test_trace_line,tests/support/memory)
