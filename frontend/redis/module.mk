$(call library,frontend/redis,\
    reply_estimate.c \
    resp_exec.c resp_preflight.c resp_protocol.c resp_route.c resp_stop.c resp_worker.c \
    resp_bridge.c resp_drain.c resp_handover.c resp_pipeline.c resp_queued_reads.c resp_prefix_delete.c small_edits.c commands/resp_prefix.c \
    admin/resp_acl_log.c admin/resp_client.c admin/resp_client_pause.c \
    admin/resp_config.c admin/resp_config_store.c \
    admin/resp_info.c admin/resp_largest.c \
    admin/resp_latency.c admin/resp_latency_histogram.c admin/resp_monitor.c \
    admin/resp_status.c admin/status_request.c \
    admin/resp_save.c admin/save_request.c \
    admin/file_reply.c admin/resp_launcher.c admin/resp_sync.c \
    admin/resp_server_admin.c admin/resp_slowlog.c \
    blocking/resp_blocking.c blocking/returns.c blocking/wait_table.c \
    blocking/wait_turns.c blocking/waiter_news.c blocking/waiter_takes.c \
    blocking/pop_size.c blocking/waiter_claims.c \
    blocking/waiter_groups.c blocking/waiter_handover.c blocking/waiter_results.c \
    blocking/waiters.c blocking/wakeup_barrier.c \
    bulk/recipe.c bulk/recipe_steps.c \
    bulk/set_algebra.c bulk/staged_value.c \
    cluster/cluster_map.c cluster/cluster_replies.c cluster/cluster_route.c \
    cluster/cluster_topology.c cluster/node_role.c cluster/resp_cluster.c \
    cluster/shard_route.c cluster/slot_stats.c \
    commands/count_cache.c commands/count_thread.c commands/key_counter.c \
    commands/resp_dbsize.c \
    commands/delivery_budget.c commands/delivery_size.c \
    commands/function_catalog.c commands/resp_functions.c \
    commands/resp_access.c \
    commands/resp_acl.c commands/resp_algebra.c commands/resp_bits.c \
    commands/resp_bulk.c commands/resp_bulk_pop.c commands/resp_collections.c \
    commands/resp_bulk_mutation.c commands/resp_staged.c \
    commands/resp_commands.c commands/resp_conditional.c \
    commands/resp_connection.c \
    commands/resp_deferred.c commands/resp_key_listing.c \
    commands/resp_long_read.c commands/resp_multi_get.c commands/resp_ranges.c \
    commands/resp_elements.c commands/resp_queue.c commands/resp_results.c \
    commands/resp_geo.c commands/resp_geo_search.c \
    commands/resp_field_options.c commands/resp_fields.c \
    commands/resp_group_reads.c commands/resp_group_writes.c \
    commands/resp_groups.c \
    commands/resp_hashes.c commands/resp_hyperloglog.c \
    commands/resp_introspection.c commands/resp_list_search.c \
    commands/resp_lists.c commands/resp_ordered.c commands/resp_reads.c \
    commands/resp_scores.c commands/resp_sets.c commands/resp_slots.c \
    commands/resp_sort.c commands/resp_sorted_set_reads.c \
    commands/resp_sorted_set_writes.c commands/resp_stream_info.c \
    commands/resp_stream_writes.c commands/resp_streams.c \
    commands/resp_string.c commands/write_intent.c \
    commands/multi_route.c commands/resp_table.c commands/resp_transaction.c \
    commands/resp_transaction_batch.c commands/resp_transaction_worker.c \
    commands/resp_values.c \
    commands/resp_watch.c commands/resp_whole.c commands/resp_writes.c \
    commands/resp_scan.c commands/scan_cursor.c commands/cursor_cache.c \
    commands/script_header.c commands/script_text.c commands/subscriber_counts.c \
    pubsub/message_output.c pubsub/notifier.c pubsub/resp_messages.c pubsub/subscribers.c \
    script_client/resp_script.c script_client/script_call.c \
    script_client/script_client.c script_client/script_commit.c \
    script_client/script_admission.c script_client/script_gate.c \
    script_client/script_submit.c script_client/script_turns.c \
    script_client/worker_loads.c \
    script_client/script_reservation.c \
    script_client/script_stats.c script_client/script_system_writes.c \
    script_client/value_builder.c \
    resp_read_ahead.c \
    commands/document_route.c json/json_call.c json/json_edits.c \
    json/json_get.c json/json_reads.c json/json_set.c json/json_write.c \
    search/catalog_commit.c search/catalog_plan.c search/document_delete.c \
    search/search_changes.c search/search_queries.c \
    sentinel/isolation.c sentinel/resp_sentinel.c sentinel/sentinel.c \
    sentinel/role_change.c sentinel/sentinel_gate.c \
    sentinel/sentinel_events.c sentinel/sentinel_failover.c \
    server/client_address.c server/client_memory.c server/latency.c \
    server/cursor_writer.c server/watch_memory.c \
    server/resp_server.c server/resp_server_figures.c \
    server/resp_parameters.c \
    server/resp_server_stats.c server/slowlog.c server/tuning.c \
    tracking/invalidation_targets.c tracking/resp_tracking.c tracking/tracked_keys.c \
    tracking/tracker.c tracking/tracker_handover.c,\
    common/revision frontend/core frontend/redis/protocol frontend/redis/search frontend/redis/table frontend/status,-ljansson)
$(call unit_tests,frontend/redis,\
    blocking/test_wait_table blocking/test_wait_turns \
    cluster/test_cluster_map cluster/test_cluster_replies \
    commands/test_cursor_cache commands/test_key_counter \
    commands/test_multi_route commands/test_resp_slots commands/test_script_header \
    pubsub/test_subscribers \
    server/test_resp_server_figures tracking/test_tracked_keys)
$(call unit_tests,frontend/redis,\
    commands/test_resp_combined commands/test_resp_commands \
    commands/test_resp_elements commands/test_resp_geo \
    commands/test_resp_sorted_sets commands/test_resp_streams \
    commands/test_resp_scan commands/test_resp_transaction \
    test_small_edits,tests/support/memory)
$(call unit_tests,frontend/redis,\
    blocking/test_returns,tests/support/sink)
