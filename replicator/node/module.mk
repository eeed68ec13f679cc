$(call library,replicator/node,\
    admission.c agreed_clock.c contacts.c divergence.c elections.c growth.c \
    hint_writer.c host.c leader_preference.c leadership.c log_ages.c members.c \
    memory.c network.c read_barrier.c releases.c replicator.c submissions.c \
    supersession.c transfer_target.c truncation.c vote_guard.c,\
    common/ipc replicator/addresses replicator/keys replicator/bootstrap \
    replicator/transport replicator/core,)
$(call unit_tests,replicator/node,\
    test_agreed_clock test_leader_preference test_log_ages test_read_barrier \
    test_submissions test_transfer_target test_truncation test_vote_guard)
