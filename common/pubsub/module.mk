$(call library,common/pubsub,\
    pubsub_event.c subscription_format.c subscription_reader.c \
    subscription_writer.c subscriptions.c subscriptions_handover.c,\
    common/net,)
$(call unit_tests,common/pubsub,test_pubsub_event test_subscriptions)
