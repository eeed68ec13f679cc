$(call library,workers/sharder,\
    copy_search.c inbox.c map_keeper.c message_queue.c move_runner.c \
    move_sink.c move_target.c old_instance.c old_watch.c owner_check.c \
    row_update.c shard_contact.c shard_credentials.c shard_link.c \
    shard_peer.c sharder_state.c,\
    common/pubsub common/engine/move common/protocols/workers common/client \
    frontend/write_client,)
$(call unit_tests,workers/sharder,test_message_queue test_row_update)
$(call program,sharder,workers/sharder,main.c,workers/sharder)
