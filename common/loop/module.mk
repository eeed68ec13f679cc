$(call library,common/loop,\
    loop.c loop_executor.c timer_heap.c,\
    common/executor common/os,\
    -levent_core)
$(call unit_tests,common/loop,test_loop test_timer_heap)
