#include "workers/script/lua/libraries.h"

#include <lua5.1/lua.h>
#include <stdint.h>

#include "workers/script/lua/library.h"
#include "workers/script/lua/string_table.h"

/* lua-bitop has no header; only Debian adds one. */
int luaopen_bit(lua_State *lua);

/*
 * lua-bitop's tohex() crashes if its width is INT32_MIN, modulo 2^32
 * (CVE-2024-31449). Upvalues: the library's tohex() and tobit().
 */
static int
guarded_tohex(lua_State *lua)
{
	if (lua_isnumber(lua, 2)) {
		lua_pushvalue(lua, lua_upvalueindex(2));
		lua_pushvalue(lua, 2);
		lua_call(lua, 1, 1);
		if (lua_tointeger(lua, -1) == INT32_MIN)
			lua_pushinteger(lua, INT32_MIN + 1);
		lua_replace(lua, 2);
	}
	return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

static void
open_bit(lua_State *lua)
{
	lua_pushcfunction(lua, luaopen_bit);
	lua_call(lua, 0, 1);
	lua_getfield(lua, -1, "tohex");
	lua_getfield(lua, -2, "tobit");
	lua_pushcclosure(lua, guarded_tohex, 2);
	lua_setfield(lua, -2, "tohex");
	lua_pop(lua, 1);
}

void
lua_libraries_open(struct lua_State *lua)
{
	lua_string_table_check(lua);
	open_bit(lua);
	library_open_cjson(lua);
	library_open_cmsgpack(lua);
	library_open_os(lua);
	library_open_struct(lua);
}
