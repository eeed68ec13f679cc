$(call library,replicator/writes,\
    admission.c deadlines.c forwarding.c member_space.c members.c proposals.c \
    round_quota.c scripts.c ticks.c writers.c writes.c,\
    common/engine/shard common/protocols/workers replicator/node,)
$(call unit_tests,replicator/writes,\
    test_admission test_deadlines test_forwarding test_scripts test_writers)
