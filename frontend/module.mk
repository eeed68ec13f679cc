$(call program,frontend,frontend,main.c tcp_role.c,frontend/core\
    frontend/http frontend/binary frontend/redis frontend/redis/search/http)
