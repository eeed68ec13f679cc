$(call library,common/engine/feed,\
    feed_reader.c feed_writer.c,\
    common/os common/engine/command,)
$(call unit_tests,common/engine/feed,test_feed)
