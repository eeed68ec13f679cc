$(call library,workers/script,\
    call_stats.c command_events.c function_cache.c function_library.c \
    interpreter.c lua_reply.c mutation_writer.c net_change.c overlay.c \
    overlay_commit.c overlay_log.c overlay_measure.c overlay_reads.c \
    overlay_values.c overlay_write.c redis_library.c script_cache.c \
    script_commands.c script_cursors.c script_pubsub.c script_round.c \
    script_slots.c script_watchdog.c script_watches.c value_pool.c,\
    common/engine/apply frontend/redis workers/script/lua,\
    -lcrypto)
$(call unit_tests,workers/script,\
    test_overlay_commit test_overlay_values test_script_round,\
    tests/support/memory)
$(call program,script,workers/script,main.c,\
    workers/script common/engine/lsm/view common/loop common/worker)
