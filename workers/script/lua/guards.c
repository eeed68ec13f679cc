#include "workers/script/lua/guards.h"

#include <limits.h>
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Each level takes about 100 bytes of the stack. */
#define PATTERN_DEPTH_MAX 10000

/* The argument of string.find() that turns patterns off. */
#define PLAIN_ARGUMENT 4

/* At least the depth that matching the pattern reaches. */
static size_t
depth_of(const char *pattern)
{
	size_t depth = 0;

	for (const char *at = pattern; *at != '\0'; at++)
		if (strchr("?*+-()", *at) != NULL)
			depth++;
	return depth;
}

/* Upvalues: Lua's function, and whether it takes PLAIN_ARGUMENT. */
static int
guarded_match(lua_State *lua)
{
	bool is_plain = lua_toboolean(lua, lua_upvalueindex(2)) &&
	    lua_toboolean(lua, PLAIN_ARGUMENT);

	if (!is_plain && lua_type(lua, 2) == LUA_TSTRING &&
	    lua_objlen(lua, 2) > PATTERN_DEPTH_MAX &&
	    depth_of(lua_tostring(lua, 2)) > PATTERN_DEPTH_MAX)
		return luaL_error(lua, "pattern too complex");
	return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

/* Upvalue: Lua's function. */
static int
guarded_unpack(lua_State *lua)
{
	int64_t first;
	int64_t last;

	luaL_checktype(lua, 1, LUA_TTABLE);
	first = luaL_optint(lua, 2, 1);
	last = luaL_optint(lua, 3, (int)lua_objlen(lua, 1));
	if (last - first >= INT_MAX)
		return luaL_error(lua, "too many results to unpack");
	return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

void
lua_guards_install(lua_State *lua)
{
	static const char *const names[] = {
	    "find", "match", "gmatch", "gfind", "gsub"};

	lua_getglobal(lua, "unpack");
	lua_pushcclosure(lua, guarded_unpack, 1);
	lua_setglobal(lua, "unpack");
	lua_getglobal(lua, "string");
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		lua_getfield(lua, -1, names[i]);
		lua_pushboolean(lua, strcmp(names[i], "find") == 0);
		lua_pushcclosure(lua, guarded_match, 2);
		lua_setfield(lua, -2, names[i]);
	}
	lua_pop(lua, 1);
}
