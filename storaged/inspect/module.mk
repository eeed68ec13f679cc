$(call library,storaged/inspect,\
    affected_writes.c crash_probe.c data_folder.c db_check.c db_dump.c \
    db_recover.c db_repair.c db_salvage.c deadline_check.c large_check.c \
    large_rebuild.c offline_store.c offline_tree.c repair_journal.c \
    repair_large.c repair_shard.c repair_tables.c replay.c,\
    storaged,)
