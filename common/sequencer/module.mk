$(call library,common/sequencer,\
    outcome.c round_quota.c sequencer.c,\
    common/engine/quota common/protocols/workers,)
$(call unit_tests,common/sequencer,test_sequencer,tests/support/memory)
