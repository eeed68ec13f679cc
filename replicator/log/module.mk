$(call library,replicator/log,\
    commit_hint.c configuration.c entry_log.c entry_record.c log_block.c \
    log_disk.c log_index.c log_reader.c snapshot_file.c vote_file.c,\
    common/engine/command common/engine/journal common/metrics,)
$(call unit_tests,replicator/log,\
    test_entry_log test_entry_log_crash test_entry_record test_log_index \
    test_log_reader test_snapshot_file test_vote_file)
