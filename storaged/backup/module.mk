$(call library,storaged/backup,\
    backup_check.c backup_copy.c backup_damage.c backup_folder.c \
    backup_order.c backup_retention.c backup_stream.c backup_unpack.c pace.c \
    tar_reader.c,\
    storaged/inspect,)
$(call unit_tests,storaged/backup,\
    test_backup_copy test_backup_folder test_backup_order \
    test_backup_retention test_backup_stream test_pace)
