$(call library,frontend/core,\
    bridge_port.c bus.c front_adopt.c front_memory.c front_pass.c front_port.c \
    front_pause.c front_settings.c \
    worker/backlog_page.c worker/pause_page.c worker/state_file.c worker/worker_page.c \
    auth/digest_set.c auth/guesses.c auth/hash_permits.c auth/passwords.c \
    password/configured_password.c password/open_users.c password/password_hashes.c password/password_history.c \
    password/user_scan.c \
    call/resp_selection.c call/task_snapshot.c call/tcp_ahead.c \
    call/tcp_call.c call/tcp_copies.c call/tcp_shared.c \
    collector/field_scan.c \
    collector/garbage_scan.c collector/collector.c collector/sweep_schedule.c \
    eviction/evictor.c eviction/key_rank.c eviction/limit_guard.c \
    eviction/disk_report.c eviction/disk_votes.c eviction/node_report.c \
    eviction/report_exchange.c eviction/victim_sweep.c \
    eviction/quota_keys.c eviction/rank_sample.c \
    eviction/deadline_feed.c eviction/frequent_keys.c \
    eviction/lasting_ranges.c eviction/lasting_run.c \
    expiry/expiries.c expiry/expiry_index.c expiry/expiry_rebuild.c \
    expiry/event_classes.c expiry/expiry_moves.c \
    messaging/message_audit.c messaging/messages.c messaging/messages_handover.c \
    session/edit_commit.c session/failed_write.c \
    session/identity.c session/pending_writes.c \
    session/prefix_delete.c session/routing.c \
    session/refusals.c session/reply_source.c session/reservations.c \
    session/session.c session/session_handover.c session/session_settling.c \
    session/session_accept.c session/session_limits.c session/session_memory.c \
    session/queued_reads.c session/session_reads.c \
    session/session_requests.c session/session_results.c \
    session/session_stop.c session/session_turns.c session/trace.c \
    session/drain_credit.c session/job_print.c session/pop_ledger.c \
    session/staged_commit.c session/staged_key.c session/staging.c \
    session/session_shortage.c session/write_pacing.c session/write_quota.c \
    store/buckets.c store/cold_reads.c store/entity_tags.c \
    store/element_edit.c store/exact_counts.c store/list_ref.c \
    store/element_walk.c store/queue_probe.c store/write_effect.c \
    store/key_reader.c store/reads.c store/stored_map.c \
    store/tcp_reader.c store/value_chunks.c store/value_view.c \
    session/import_room.c store/pin_timer.c store/slot_census.c \
    store/lookups.c store/snapshots.c store/sparse_scan.c store/write_status.c \
    trace/trace_sampler.c trace/trace_words.c \
    uses/read_times.c uses/use_history.c \
    watch/feed_waiter.c watch/watch.c watch/watch_cause.c watch/watch_cursor.c \
    watch/watch_handover.c \
    worker/client_limits.c worker/cpu_time.c worker/front.c worker/front_shard.c \
    worker/memory_quota.c worker/own_nodes.c worker/periodic_job.c \
    worker/request_monitor.c worker/tally.c,\
    common/base common/log common/codec common/types common/command common/shard common/os common/store\
    common/lsm/table common/lsm/view common/metrics common/handover common/loop common/net common/tls common/worker\
    common/ipc common/pubsub common/feed common/quota common/health common/executor frontend/write_client frontend/protocol\
    frontend/access,)
$(call unit_tests,frontend/core,\
    auth/test_guesses auth/test_hash_permits auth/test_passwords collector/test_sweep_schedule \
    call/test_resp_selection call/test_tcp_ahead \
    eviction/test_rank_sample uses/test_read_times \
    eviction/test_lasting_ranges \
    expiry/test_expiry_index expiry/test_event_classes \
    messaging/test_message_audit \
    messaging/test_messages session/test_reservations store/test_reads \
    store/test_exact_counts store/test_tcp_reader \
    trace/test_trace_sampler trace/test_trace_words \
    watch/test_watch worker/test_client_limits worker/test_memory_quota)
$(call unit_tests,frontend/core,call/test_tcp_copies,tests/support/memory)
$(call unit_tests,frontend/core,test_bus,tests/support/loop)
