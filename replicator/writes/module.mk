$(call library,replicator/writes,\
    admission.c deadlines.c forwarding.c member_space.c members.c proposals.c \
    ticks.c writers.c writes.c,\
    common/engine/shard common/sequencer replicator/node,)
$(call unit_tests,replicator/writes,\
    test_admission test_deadlines test_forwarding test_writers)
