$(call library,common/protocols/access,\
    command_set.c configured_secret.c rights.c secret.c stored_rules.c user.c \
    user_change.c user_compare.c user_options.c,\
    common/os common/engine/command common/protocols/commands,\
    -lcrypto)
$(call unit_tests,common/protocols/access,\
    test_command_set test_configured_secret test_rights test_secret \
    test_stored_rules test_user test_user_change test_user_options)
