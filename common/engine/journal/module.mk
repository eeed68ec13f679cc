$(call library,common/engine/journal,\
    journal.c journal_copy.c journal_directory.c journal_format.c \
    journal_kept.c journal_lookup.c journal_reader.c journal_recovery.c \
    journal_resume.c journal_work.c journal_writer.c,\
    common/executor common/log common/store,)
$(call unit_tests,common/engine/journal,\
    test_journal test_journal_copy test_journal_crash test_journal_damage \
    test_journal_lookup)
