$(call library,common/engine/quota,\
    access_log.c database_figures.c key_parts.c ranking.c shared_segment.c \
    size_limit.c usage_page.c,\
    common/os common/engine/lsm/record,)
$(call unit_tests,common/engine/quota,\
    test_access_log test_key_parts test_size_limit)
