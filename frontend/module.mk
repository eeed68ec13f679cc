$(call program,frontend,frontend,main.c tcp_role.c,frontend/binary \
    frontend/http/bridge)
