$(call library,common/pubsub,pubsub_event.c subscriptions.c subscriptions_handover.c,\
    common/base common/codec common/handover common/net,)
$(call unit_tests,common/pubsub,test_pubsub_event test_subscriptions)
