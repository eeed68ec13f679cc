$(call library,frontend/redis/table,key_spec.c,common/base common/codec,)
$(call unit_tests,frontend/redis/table,test_key_spec)
