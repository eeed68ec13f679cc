$(call library,frontend/tcp,count_cache.c delivery_budget.c delivery_size.c \
    key_counter.c \
    resp_selection.c small_edits.c task_snapshot.c tcp_ahead.c tcp_call.c \
    tcp_copies.c tcp_shared.c,\
    common/base common/codec common/os common/command common/lsm/view\
    common/ipc common/metrics common/loop common/net common/worker frontend/protocol\
    frontend/write_client frontend/access frontend/core,)
$(call unit_tests,frontend/tcp,test_key_counter test_resp_selection \
    test_tcp_ahead)
$(call unit_tests,frontend/tcp,test_small_edits test_tcp_copies,\
    tests/support/memory)
