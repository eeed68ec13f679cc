$(call library,frontend/redis/http,\
    bridge.c bridged_call.c bridged_routes.c command_body.c command_filter.c \
    command_routes.c document_routes.c error_status.c index_routes.c \
    reply_scanner.c status_route.c,\
    frontend/http frontend/redis frontend/redis/protocol frontend/search/request,)

$(call unit_tests,frontend/redis/http,test_reply_scanner)
