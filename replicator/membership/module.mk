$(call library,replicator/membership,admin_actions.c admin_requests.c\
    load_meter.c member_change.c node_report.c node_status.c,common/base common/log\
    common/codec common/os common/loop common/metrics common/ipc common/worker\
    replicator/protocol replicator/log replicator/node replicator/audit\
    replicator/writes replicator/apply replicator/snapshots replicator/repair,)
$(call unit_tests,replicator/membership,test_member_change)
