# The shared library would load libxml2 and ICU into every call of kvctl. The
# linker drops the formats other than tar, and so needs none of their libraries.
# The last flag keeps it from finding them among libcrypto's dependencies, and
# failing: on Debian 13 those include zlib.
LIBARCHIVE := -l:libarchive.a -Wl,--gc-sections -Wl,--allow-shlib-undefined
$(call library,kvctl,\
    completion.c run.c \
    backup/backup_archive.c backup/backup_bucket.c backup/backup_create.c \
    backup/backup_keys.c backup/backup_options.c backup/backup_report.c \
    backup/backup_source.c backup/backup_tracking.c backup/backup_verbs.c \
    backup/backup_stream.c backup/deletion_log.c \
    backup/bucket/archive_piece.c backup/bucket/archive_spool.c \
    backup/bucket/bucket_archive.c backup/bucket/bucket_catalog.c \
    backup/bucket/bucket_download.c backup/bucket/bucket_index.c \
    backup/bucket/bucket_meter.c backup/bucket/bucket_parts.c \
    backup/bucket/bucket_prune.c backup/bucket/bucket_reuse.c \
    backup/bucket/bucket_timelines.c backup/bucket/bucket_upload.c \
    backup/bucket/damage_flag.c backup/bucket/node_watch.c \
    backup/bucket/piece_builder.c backup/bucket/piece_chain.c \
    backup/bucket/provenance.c backup/bucket/provenance_query.c \
    backup/bucket/record_summary.c backup/bucket/segment_cursor.c \
    backup/bucket/segment_image.c backup/bucket/timeline_download.c \
    backup/bucket/timeline_match.c backup/bucket/timeline_objects.c \
    backup/bucket/timeline_prune.c backup/bucket/timeline_rebuild.c \
    backup/bucket/timeline_scan.c backup/bucket/timeline_segments.c \
    backup/bucket/timeline_state.c backup/bucket/timeline_upload.c \
    backup/follow/follow_activity.c backup/follow/follow_backup.c \
    backup/follow/follow_check.c backup/follow/follow_persist.c \
    backup/follow/follow_rivals.c backup/follow/follow_schedule.c \
    backup/follow/follow_verb.c \
    backup/restore/backup_unpack.c backup/restore/tar_reader.c \
    backup/restore/backup_tar.c backup/restore/history.c \
    backup/restore/list_verbs.c backup/restore/log_verb.c \
    backup/restore/offer_text.c backup/restore/place_bucket.c \
    backup/restore/place_local.c backup/restore/planner_candidates.c \
    backup/restore/planner_rivals.c backup/restore/planner_shards.c \
    backup/restore/planner_sets.c \
    backup/restore/planner_sources.c backup/restore/prune_spare.c \
    backup/restore/prune_verb.c backup/restore/restore_act.c \
    backup/restore/restore_offers.c backup/restore/restore_plan.c \
    backup/restore/restore_shards.c backup/restore/restore_store.c \
    backup/restore/restore_target.c backup/restore/restore_verbs.c \
    backup/restore/salvage_verb.c backup/restore/survey.c \
    backup/restore/survey_read.c backup/restore/survey_sets.c \
    backup/backup_sets.c backup/shards/checkpoint_mirror.c \
    backup/shards/common_moment.c backup/shards/remote_store.c \
    backup/shards/set_create.c backup/shards/set_prune.c \
    cli/advice.c cli/amount_text.c cli/arguments.c cli/connections_text.c \
    cli/descendants.c \
    cli/kvctl.c cli/output.c cli/privacy.c cli/progress.c cli/secret_file.c \
    cli/shell_word.c cli/switch_answer.c cli/temporary_file.c \
    cli/time_text.c cli/verbs.c \
    cluster/cluster.c cluster/cluster_advice.c cluster/cluster_drain.c \
    cluster/cluster_recover.c cluster/cluster_switch.c \
    cluster/cluster_upgrade.c cluster/cluster_verbs.c \
    connect/chosen_store.c connect/client_config.c \
    connect/control.c connect/crash_report.c connect/endpoint_match.c \
    connect/node_client.c connect/redis_login.c connect/remote_facts.c \
    connect/same_store.c connect/sink.c connect/store_rule.c \
    connect/stored_indexes.c \
    data/command_call.c data/command_verb.c data/data_verbs.c \
    data/delete_verb.c data/document_verbs.c data/merged_scan.c \
    data/search_verbs.c data/watch_command.c data/watch_verb.c \
    db/cluster_log.c db/db_verbs.c db/dump_verb.c db/unfinished_import.c \
    lock/command_guard.c lock/contender.c lock/lease.c \
    lock/lock_queue.c lock/lock_verb.c lock/lock_waiter.c \
    migrate/digest/document_digest.c migrate/digest/value_digest.c \
    migrate/export/export_json.c migrate/export/export_libraries.c \
    migrate/export/export_pipe.c migrate/export/export_redis.c \
    migrate/export/export_source.c migrate/export/export_switch.c \
    migrate/export/export_target.c migrate/export/export_verb.c \
    migrate/export/export_volume.c migrate/export/export_writer.c \
    migrate/formats/aof_files.c migrate/formats/import_commands.c \
    migrate/formats/import_contents.c migrate/formats/import_csv.c \
    migrate/formats/import_dump.c migrate/formats/import_input.c \
    migrate/formats/import_item.c migrate/formats/import_json.c \
    migrate/formats/import_rdb.c migrate/formats/import_reader.c \
    migrate/formats/long_line.c \
    migrate/import/import_aof.c migrate/import/import_finish.c \
    migrate/import/import_redis.c migrate/import/import_scan.c \
    migrate/import/import_sources.c \
    migrate/import/import_verb.c migrate/import/redis_scan.c \
    migrate/import/scan_fences.c \
    migrate/indexes/index_changes.c migrate/indexes/index_copy.c \
    migrate/indexes/index_info.c \
    migrate/live/live_compare.c migrate/live/live_compare_chunks.c \
    migrate/live/live_compare_large.c migrate/live/live_compare_libraries.c \
    migrate/live/live_documents.c migrate/live/live_group.c \
    migrate/live/live_import.c migrate/live/live_report.c \
    migrate/live/live_snapshot.c migrate/live/live_switch.c \
    migrate/live/redis_check.c migrate/live/source_check.c \
    migrate/live/source_settings.c migrate/live/source_setup.c \
    migrate/live/source_users.c \
    migrate/loader/command_file.c migrate/loader/command_targets.c \
    migrate/loader/command_writer.c \
    migrate/loader/import_documents.c migrate/loader/import_indexes.c \
    migrate/loader/import_options.c \
    migrate/loader/import_position.c migrate/loader/import_replace.c \
    migrate/loader/import_run.c migrate/loader/import_targets.c \
    migrate/source/cluster_layout.c migrate/source/redis_connect.c \
    migrate/source/redis_source.c migrate/source/replica_link.c \
    migrate/source/source_replicas.c migrate/source/write_gate.c \
    migrate/spool/spool.c migrate/spool/spool_piece.c \
    migrate/spool/spool_reader.c \
    migrate/stream/document_reader.c migrate/stream/edit_commands.c \
    migrate/stream/edit_support.c migrate/stream/edited_documents.c \
    migrate/stream/json_edit.c migrate/stream/stream_applier.c \
    migrate/stream/stream_preview.c \
    migrate/target/command_batch.c migrate/target/deadline.c \
    migrate/target/deadline_pass.c migrate/target/edit_script.c \
    migrate/target/function_libraries.c migrate/target/import_mark.c \
    migrate/target/key_range.c migrate/target/node_command.c \
    migrate/target/node_fence.c migrate/target/node_link.c \
    migrate/target/node_writer.c migrate/target/target_fences.c \
    migrate/target/target_marks.c migrate/target/target_set.c \
    migrate/target/target_stream.c \
    migrate/to_redis/change_set.c migrate/to_redis/export_progress.c \
    migrate/to_redis/redis_export.c migrate/to_redis/redis_export_copy.c \
    migrate/to_redis/redis_export_indexes.c \
    migrate/to_redis/redis_export_large.c \
    migrate/to_redis/redis_export_libraries.c migrate/to_redis/redis_target.c \
    migrate/to_redis/write_count.c \
    node/backup_claim.c node/bundle.c node/redaction.c \
    node/collection_sweep.c node/doctor.c \
    node/facts_source.c node/index_verbs.c node/limit_verbs.c \
    node/node_verbs.c node/password_report.c node/refused_files.c \
    node/table_verbs.c node/user_verbs.c node/worker_restart.c \
    shard/byte_balance.c shard/deployment.c shard/local_shard.c \
    shard/move_backlog.c shard/move_cancel.c shard/move_checks.c \
    shard/move_meter.c shard/move_plan.c shard/move_report.c shard/move_run.c \
    shard/move_sizes.c shard/move_stalls.c shard/move_verbs.c \
    shard/old_addresses.c \
    shard/rejoin_moves.c shard/rejoin_slots.c shard/restore_record.c \
    shard/restored_slots.c shard/shard_add.c shard/shard_addresses.c \
    shard/shard_assembly.c shard/shard_change.c shard/shard_figures.c \
    shard/shard_init.c shard/shard_joining.c shard/shard_link.c \
    shard/shard_problems.c shard/shard_rejoin.c shard/shard_removal.c \
    shard/shard_selection.c shard/shard_settings.c shard/shard_status.c \
    shard/shard_sync.c shard/shard_writes.c shard/slot_text.c \
    trace/follow.c trace/top_counts.c trace/top_model.c trace/top_report.c \
    trace/top_verb.c trace/trace_line.c trace/trace_verb.c,\
    common/revision common/engine/move common/protocols/status \
    common/protocols/search common/client/redis frontend/core storaged/archive \
    replicator/addresses replicator/bootstrap kvctl/backup/s3,\
    -lcrypto -ljansson -lnng -l:liblua5.1.a -lm $(LIBARCHIVE))
$(call unit_tests,kvctl,\
    migrate/digest/test_value_digest \
    migrate/source/test_cluster_layout \
    migrate/spool/test_spool \
    migrate/stream/test_json_edit \
    migrate/target/test_deadline migrate/target/test_key_range \
    migrate/target/test_node_command \
    migrate/to_redis/test_change_set migrate/to_redis/test_export_progress)
$(call unit_tests,kvctl,\
    test_keys test_kvctl \
    backup/test_backup_stream \
    backup/bucket/test_archive_piece backup/bucket/test_bucket_index \
    backup/bucket/test_piece_chain backup/bucket/test_provenance \
    backup/bucket/test_timeline_state \
    cli/test_output cli/test_time_text \
    cluster/test_cluster_advice \
    connect/test_client_config \
    data/test_watch_verb \
    migrate/formats/test_import_rdb migrate/formats/test_import_reader \
    node/test_redaction \
    shard/test_byte_balance shard/test_move_backlog shard/test_move_plan \
    shard/test_rejoin_slots \
    trace/test_top_counts trace/test_trace_line,\
    tests/support/memory)
$(call program,kvctl,kvctl,main.c,kvctl)
