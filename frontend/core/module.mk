$(call library,frontend/core,\
    bridge_port.c bus.c front_adopt.c front_memory.c front_pass.c \
    front_pause.c front_port.c front_settings.c \
    auth/digest_set.c auth/guesses.c auth/hash_permits.c auth/passwords.c \
    call/resp_selection.c call/task_snapshot.c call/tcp_ahead.c \
    call/tcp_call.c call/tcp_copies.c call/tcp_shared.c \
    collector/collector.c collector/field_scan.c collector/garbage_scan.c \
    collector/sweep_schedule.c \
    eviction/deadline_feed.c eviction/disk_report.c eviction/disk_votes.c \
    eviction/evictor.c eviction/frequent_keys.c eviction/key_rank.c \
    eviction/lasting_ranges.c eviction/lasting_run.c eviction/limit_guard.c \
    eviction/node_report.c eviction/quota_keys.c eviction/rank_sample.c \
    eviction/report_exchange.c eviction/victim_sweep.c \
    expiry/event_classes.c expiry/expiries.c \
    expiry/expiry_moves.c expiry/expiry_rebuild.c \
    messaging/message_audit.c messaging/messages.c \
    password/configured_password.c password/open_users.c \
    password/password_hashes.c password/password_history.c \
    password/token_monitor.c \
    password/user_scan.c \
    session/admin_log.c \
    session/drain_credit.c session/edit_commit.c session/failed_write.c \
    session/held_fields.c \
    session/identity.c session/import_room.c session/job_print.c \
    session/pending_writes.c session/pop_ledger.c session/prefix_delete.c \
    session/queued_reads.c session/refusals.c session/reply_source.c \
    session/reservations.c session/routing.c session/session.c \
    session/session_accept.c session/session_handover.c \
    session/session_limits.c session/session_memory.c session/session_reads.c \
    session/session_requests.c session/session_settling.c \
    session/session_shortage.c session/session_stop.c session/session_turns.c \
    session/staged_commit.c session/staged_key.c session/staging.c \
    session/trace.c session/write_fence.c session/write_pacing.c \
    session/write_quota.c \
    store/cold_reads.c store/element_edit.c store/element_walk.c \
    store/entity_tags.c store/exact_counts.c \
    store/expiry_index.c store/list_ref.c \
    store/queue_probe.c store/reads.c store/snapshots.c store/write_effect.c \
    trace/trace_sampler.c trace/trace_words.c \
    watch/feed_waiter.c watch/watch.c watch/watch_cause.c watch/watch_cursor.c \
    watch/watch_expiries.c watch/watch_handover.c watch/watch_hub.c \
    watch/watch_load.c watch/watch_mark.c watch/watch_poll.c watch/watch_quorum.c \
    worker/backlog_page.c worker/client_limits.c worker/cpu_time.c \
    worker/front.c worker/front_shard.c worker/memory_quota.c \
    worker/own_nodes.c worker/pause_page.c worker/periodic_job.c \
    worker/request_monitor.c worker/state_file.c worker/tally.c \
    worker/worker_page.c,\
    common/pubsub common/tls common/engine/feed common/engine/reader \
    common/protocols/workers common/protocols/binary common/protocols/access \
    common/protocols/status \
    frontend/write_client,)
$(call unit_tests,frontend/core,\
    auth/test_guesses auth/test_hash_permits auth/test_passwords \
    call/test_resp_selection call/test_tcp_ahead \
    collector/test_sweep_schedule \
    eviction/test_lasting_ranges eviction/test_rank_sample \
    expiry/test_event_classes \
    messaging/test_message_audit messaging/test_messages \
    session/test_reservations \
    store/test_exact_counts store/test_expiry_index store/test_reads \
    trace/test_trace_sampler trace/test_trace_words \
    watch/test_watch watch/test_watch_mark \
    worker/test_client_limits worker/test_memory_quota)
$(call unit_tests,frontend/core,test_bus,tests/support/loop)
$(call unit_tests,frontend/core,call/test_tcp_copies,tests/support/memory)
