$(call library,frontend/access,command_set.c configured_secret.c rights.c secret.c stored_rules.c user.c user_change.c user_compare.c user_options.c,\
    common/base common/codec common/os common/command,-lcrypto)
$(call unit_tests,frontend/access,test_command_set test_configured_secret test_rights test_secret\
    test_stored_rules test_user test_user_change test_user_options)
