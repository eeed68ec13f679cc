$(call library,tests/support/loop,virtual_time.c,common/base,)
