$(call library,common/base,\
    arena.c bitmap.c buffer.c check.c mem.c mem_release.c memory_budget.c \
    nearest.c number_list.c space_state.c spill.c spill_regions.c status.c,,)
$(call unit_tests,common/base,\
    test_base test_bitmap test_mem test_spill test_text)
$(call unit_tests,common/base,test_limits,common/os)
