$(call library,common/log,log.c log_pairs.c streams.c,common/base,)
$(call unit_tests,common/log,test_log test_streams)
