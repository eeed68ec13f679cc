# string_table.h explains why Lua is linked statically.
LIBLUA := -l:liblua5.1.a -lm -Wl,--wrap=luaS_newlstr
$(call library,workers/script/lua,\
    cjson.c cjson_decode.c cjson_encode.c cmsgpack.c guards.c \
    libraries.c lua_buffer.c os.c readonly.c string_table.c struct.c,\
    common/codec,\
    -l:liblua5.1-bitop.a $(LIBLUA))
$(call unit_tests,workers/script/lua,\
    test_bit test_cjson test_cmsgpack test_string_table test_struct,\
    tests/support/lua)
