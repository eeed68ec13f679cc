$(call library,replicator/membership,\
    admin_actions.c admin_requests.c catch_up.c load_meter.c member_change.c \
    members_file.c node_report.c node_status.c reconcile_plan.c reconciler.c,\
    replicator/repair,)
$(call unit_tests,replicator/membership,\
    test_catch_up test_member_change test_members_file test_reconcile_plan)
