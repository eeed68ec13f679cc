$(call library,frontend/redis/search/http,hits_json.c search_routes.c,\
    frontend/http frontend/redis/protocol frontend/redis/search,)
