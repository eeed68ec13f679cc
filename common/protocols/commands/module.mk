$(call library,common/protocols/commands,key_spec.c,common/codec,)
$(call unit_tests,common/protocols/commands,test_key_spec)
