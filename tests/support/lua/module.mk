$(call library,tests/support/lua,lua_check.c,common/base workers/script/lua,)
