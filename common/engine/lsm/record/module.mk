$(call library,common/engine/lsm/record,\
    merge.c range_set.c,\
    common/engine/types,)
$(call unit_tests,common/engine/lsm/record,\
    test_entry_tag test_merge test_range_set)
