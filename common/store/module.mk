$(call library,common/store,\
    backup_status.c backup_target.c backup_target_file.c crash_record.c \
    password_record.c store_files.c store_identity.c store_instance.c \
    store_layout.c store_lock.c store_mark.c,\
    common/codec common/os,)
$(call unit_tests,common/store,\
    test_backup_target test_password_record test_store_files \
    test_store_identity test_store_layout test_store_lock test_store_mark)
