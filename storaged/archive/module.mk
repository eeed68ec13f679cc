$(call library,storaged/archive,\
    archive_clock.c archive_folder.c archive_list.c archive_read.c \
    archive_restore.c spool_limit.c timeline.c timeline_gaps.c timeline_stop.c \
    timeline_writer.c,\
    storaged/backup,)
$(call unit_tests,storaged/archive,\
    test_archive_clock test_archive_folder test_archive_list test_archive_read \
    test_archive_restore test_timeline)
$(call program,archiver,storaged/archive,main.c archive_barrier.c,\
    storaged/archive common/ipc common/worker)
