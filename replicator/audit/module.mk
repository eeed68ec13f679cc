$(call library,replicator/audit,\
    audit_entry.c audit_round.c digester.c range_digest.c verdict.c,\
    common/loop common/engine/lsm/view replicator/protocol replicator/log,)
$(call unit_tests,replicator/audit,\
    test_audit_round test_digester test_range_digest test_verdict)
