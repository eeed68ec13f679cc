$(call library,tests/support/lua,lua_check.c,common/base frontend/workers/script/lua,)
