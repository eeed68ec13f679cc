$(call library,storaged/backup,\
    backup_check.c backup_copy.c backup_damage.c backup_folder.c \
    backup_order.c backup_retention.c pace.c,\
    storaged/inspect,)
$(call unit_tests,storaged/backup,\
    test_backup_copy test_backup_folder test_backup_order \
    test_backup_retention test_pace)
