$(call library,replicator/writes,admission.c deadlines.c forwarding.c members.c\
    member_space.c proposals.c round_quota.c scripts.c ticks.c writers.c writes.c,\
    common/base common/log common/codec common/types\
    common/os common/command common/loop common/metrics common/ipc common/quota common/shard\
    replicator/protocol replicator/log replicator/node,)
$(call unit_tests,replicator/writes,test_admission test_deadlines test_forwarding\
    test_scripts test_writers)
