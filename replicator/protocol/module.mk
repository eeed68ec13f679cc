$(call library,replicator/protocol,\
    charter.c digest_message.c envelope.c forward.c hello.c key_message.c \
    manage.c piece_message.c pubsub_message.c read_message.c refusal.c \
    roster.c server_set.c,\
    common/handover common/engine/command,)
$(call unit_tests,replicator/protocol,\
    test_bodies test_envelope test_golden_envelopes test_hello \
    test_piece_message)
