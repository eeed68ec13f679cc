$(call library,common/handover,\
    handover_channel.c state_coder.c,\
    common/codec common/os,)
$(call unit_tests,common/handover,test_handover_channel test_state_coder)
