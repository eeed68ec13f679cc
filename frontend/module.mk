$(call program,frontend,frontend,main.c tcp_role.c,frontend/core\
    frontend/http frontend/binary frontend/redis frontend/redis/http\
    frontend/redis/search/http)
