$(call library,frontend/http/bridge,\
    bridge.c bridged_call.c bridged_routes.c command_body.c command_filter.c \
    command_path.c command_routes.c document_routes.c error_status.c \
    hits_json.c index_routes.c message_events.c reply_scanner.c \
    search_routes.c status_route.c subscribe_route.c,\
    frontend/http frontend/redis,)
$(call unit_tests,frontend/http/bridge,test_reply_scanner)
