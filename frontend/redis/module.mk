$(call library,frontend/redis,\
    reply_estimate.c resp_bridge.c resp_drain.c resp_exec.c resp_handover.c \
    resp_pipeline.c resp_prefix_delete.c resp_preflight.c resp_protocol.c \
    resp_queued_reads.c resp_read_ahead.c resp_route.c resp_stop.c \
    resp_worker.c small_edits.c \
    admin/file_reply.c admin/resp_acl_log.c admin/resp_client.c \
    admin/resp_client_pause.c admin/resp_config.c admin/resp_config_store.c \
    admin/resp_info.c admin/resp_largest.c admin/resp_latency.c \
    admin/resp_latency_histogram.c admin/resp_launcher.c admin/resp_monitor.c \
    admin/resp_save.c admin/resp_server_admin.c admin/resp_slowlog.c \
    admin/resp_status.c admin/resp_sync.c admin/save_request.c \
    admin/status_request.c \
    blocking/blocked_watch.c \
    blocking/pop_size.c blocking/resp_blocking.c blocking/returns.c \
    blocking/wait_table.c blocking/wait_turns.c blocking/waiter_claims.c \
    blocking/waiter_groups.c blocking/waiter_takes.c blocking/waiters.c \
    blocking/wakeup_barrier.c \
    bulk/member_heap.c bulk/recipe.c bulk/recipe_steps.c bulk/set_algebra.c \
    bulk/staged_value.c \
    cluster/cluster_map.c cluster/cluster_replies.c cluster/cluster_route.c \
    cluster/cluster_topology.c cluster/node_role.c cluster/resp_cluster.c \
    cluster/shard_route.c cluster/slot_stats.c \
    commands/resp_bulk_mutation.c commands/resp_collections.c \
    commands/resp_commands.c commands/resp_query.c commands/resp_queue.c \
    commands/resp_results.c \
    commands/resp_staged.c commands/resp_table.c commands/subscriber_counts.c \
    commands/summary_cache.c \
    commands/collections/resp_algebra.c commands/collections/resp_bulk.c \
    commands/collections/resp_bulk_pop.c commands/collections/resp_elements.c \
    commands/collections/resp_ordered.c commands/collections/resp_scores.c \
    commands/collections/resp_sort.c commands/collections/resp_whole.c \
    commands/connection/resp_access.c commands/connection/resp_acl.c \
    commands/connection/resp_connection.c \
    commands/connection/resp_introspection.c \
    commands/hashes/resp_field_options.c commands/hashes/resp_fields.c \
    commands/hashes/resp_hashes.c \
    commands/keys/count_cache.c commands/keys/count_thread.c \
    commands/keys/cursor_cache.c commands/keys/key_counter.c \
    commands/keys/resp_dbsize.c commands/keys/resp_key_listing.c \
    commands/keys/resp_prefix.c commands/keys/resp_scan.c \
    commands/keys/resp_values.c commands/keys/scan_cursor.c \
    commands/lists/resp_list_search.c commands/lists/resp_lists.c \
    commands/replies/resp_deferred.c commands/replies/resp_long_read.c \
    commands/replies/resp_multi_get.c commands/replies/resp_ranges.c \
    commands/scripts/function_catalog.c commands/scripts/resp_functions.c \
    commands/scripts/script_header.c commands/scripts/script_text.c \
    commands/sets/resp_sets.c \
    commands/sorted_sets/resp_geo.c commands/sorted_sets/resp_geo_search.c \
    commands/sorted_sets/resp_sorted_set_reads.c \
    commands/sorted_sets/resp_sorted_set_writes.c \
    commands/streams/delivery_budget.c commands/streams/delivery_size.c \
    commands/streams/resp_group_reads.c commands/streams/resp_group_writes.c \
    commands/streams/resp_groups.c commands/streams/resp_stream_info.c \
    commands/streams/resp_stream_writes.c commands/streams/resp_streams.c \
    commands/strings/resp_bits.c commands/strings/resp_conditional.c \
    commands/strings/resp_hyperloglog.c commands/strings/resp_reads.c \
    commands/strings/resp_string.c commands/strings/resp_writes.c \
    commands/transactions/document_route.c commands/transactions/multi_route.c \
    commands/transactions/resp_slots.c \
    commands/transactions/resp_transaction.c \
    commands/transactions/resp_transaction_batch.c \
    commands/transactions/resp_transaction_worker.c \
    commands/transactions/resp_watch.c commands/transactions/write_intent.c \
    json/json_call.c json/json_edits.c json/json_get.c json/json_reads.c \
    json/json_set.c json/json_write.c \
    pubsub/message_output.c pubsub/notifier.c pubsub/resp_messages.c \
    pubsub/subscribers.c \
    script_client/resp_script.c script_client/script_admission.c \
    script_client/script_call.c script_client/script_client.c \
    script_client/script_commit.c script_client/script_gate.c \
    script_client/script_reservation.c script_client/script_sequencing.c \
    script_client/script_stats.c script_client/script_system_writes.c \
    script_client/script_history.c \
    script_client/script_turns.c script_client/value_builder.c \
    script_client/worker_loads.c \
    search/catalog_commit.c search/catalog_plan.c search/document_delete.c \
    search/indexer_link.c search/key_search.c search/search_catalog.c \
    search/search_changes.c search/search_queries.c \
    sentinel/isolation.c sentinel/resp_sentinel.c sentinel/role_change.c \
    sentinel/sentinel.c sentinel/sentinel_events.c \
    sentinel/sentinel_failover.c sentinel/sentinel_gate.c \
    server/client_address.c server/client_memory.c server/cursor_writer.c \
    server/latency.c server/resp_parameters.c server/resp_server.c \
    server/resp_server_figures.c server/resp_server_stats.c server/slowlog.c \
    server/tuning.c server/watch_memory.c \
    tracking/invalidation_targets.c tracking/resp_tracking.c \
    tracking/tracked_keys.c tracking/tracker.c,\
    common/revision common/protocols/status common/protocols/search \
    frontend/core,\
    -ljansson)
$(call unit_tests,frontend/redis,\
    blocking/test_wait_table blocking/test_wait_turns bulk/test_member_heap \
    cluster/test_cluster_map cluster/test_cluster_replies \
    commands/keys/test_cursor_cache commands/keys/test_key_counter \
    commands/scripts/test_script_header \
    commands/transactions/test_multi_route \
    commands/transactions/test_resp_slots \
    pubsub/test_subscribers \
    server/test_resp_server_figures \
    tracking/test_tracked_keys)
$(call unit_tests,frontend/redis,\
    test_small_edits \
    commands/test_resp_combined commands/test_resp_commands \
    commands/collections/test_resp_elements \
    commands/keys/test_resp_scan \
    commands/sorted_sets/test_resp_geo \
    commands/sorted_sets/test_resp_sorted_sets \
    commands/streams/test_delivery_size \
    commands/streams/test_resp_streams \
    commands/transactions/test_resp_transaction,\
    tests/support/memory)
$(call unit_tests,frontend/redis,blocking/test_returns,tests/support/sink)
