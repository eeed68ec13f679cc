$(call library,common/quota,access_log.c database_figures.c shared_file.c \
    key_parts.c ranking.c shared_segment.c size_limit.c usage_page.c,\
    common/base common/codec common/os common/types,)
$(call unit_tests,common/quota,test_access_log test_key_parts test_size_limit)
