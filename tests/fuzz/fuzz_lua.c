/*
 * The decoders of the script libraries. The input is decoded as JSON and as
 * MessagePack, and its first bytes serve as the struct format for the rest.
 * JSON that was decoded and encoded keeps its size in a second round trip, and
 * struct never consumes more bytes than there are.
 */
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <lua5.1/lualib.h>
#include <stdio.h>

#include "workers/script/lua/libraries.h"
#include "tests/fuzz/fuzz.h"

static const char check[] =
    "local input, format, data = ...\n"
    "local encoded, text = pcall(function()\n"
    "    return cjson.encode(cjson.decode(input))\n"
    "end)\n"
    "if encoded then\n"
    "    assert(#cjson.encode(cjson.decode(text)) == #text)\n"
    "end\n"
    "pcall(function() return cmsgpack.pack(cmsgpack.unpack(input)) end)\n"
    "pcall(cmsgpack.unpack_one, input, #format)\n"
    "pcall(cmsgpack.unpack_limit, input, #data % 4, #format)\n"
    "pcall(struct.size, format)\n"
    "local found = {pcall(struct.unpack, format, data)}\n"
    "assert(not found[1] or found[#found] <= #data + 1)\n"
    "pcall(function() return struct.pack(format, unpack(found, 2)) end)\n";

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = slice_of(data, size);
	struct slice format = fuzz_take_bytes(&rest, 255);
	lua_State *lua = luaL_newstate();
	bool kept;

	/* The other ones would take most of the time. */
	lua_pushcfunction(lua, luaopen_base);
	lua_call(lua, 0, 0);
	lua_libraries_open(lua);
	CHECK(luaL_loadstring(lua, check) == 0);
	lua_pushlstring(lua, (const char *)data, size);
	lua_pushlstring(lua, (const char *)format.data, format.size);
	lua_pushlstring(lua, (const char *)rest.data, rest.size);
	kept = lua_pcall(lua, 3, 0, 0) == 0;
	if (!kept)
		fprintf(stderr, "%s\n", lua_tostring(lua, -1));
	CHECK(kept);
	lua_close(lua);
	return 0;
}
