$(call library,replicator/repair,\
    audit.c repair.c repair_turn.c,\
    replicator/snapshots,)
$(call unit_tests,replicator/repair,test_repair_turn)
