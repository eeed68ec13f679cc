#include "workers/script/lua/readonly.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>

#define ERROR_READONLY "Attempt to modify a readonly table"

static int
refuse_change(lua_State *lua)
{
	return luaL_error(lua, ERROR_READONLY);
}

/* If the first argument is a proxy, replaces it with its table. */
static bool
unwrap_argument(lua_State *lua)
{
	bool is_proxy;

	if (!lua_istable(lua, 1) || !lua_getmetatable(lua, 1))
		return false;
	lua_pushliteral(lua, "__newindex");
	lua_rawget(lua, -2);
	is_proxy = lua_tocfunction(lua, -1) == refuse_change;
	if (is_proxy) {
		lua_getfield(lua, -2, "__index");
		lua_replace(lua, 1);
	}
	lua_pop(lua, 2);
	return is_proxy;
}

/* Upvalue: a function of Lua that reads a table, and does not return it. */
static int
raw_read(lua_State *lua)
{
	(void)unwrap_argument(lua);
	return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

/* Upvalue: a function of Lua that writes to a table. */
static int
raw_write(lua_State *lua)
{
	if (!unwrap_argument(lua))
		return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
	/* As in Redis, this error has no position. */
	lua_pushliteral(lua, ERROR_READONLY);
	return lua_error(lua);
}

/* Upvalue: a next() that knows proxies. */
static int
pairs(lua_State *lua)
{
	luaL_checktype(lua, 1, LUA_TTABLE);
	lua_pushvalue(lua, lua_upvalueindex(1));
	lua_pushvalue(lua, 1);
	lua_pushnil(lua);
	return 3;
}

/* Wraps a function of the table on top of the stack. */
static void
wrap(lua_State *lua, const char *name, lua_CFunction wrapper)
{
	lua_getfield(lua, -1, name);
	lua_pushcclosure(lua, wrapper, 1);
	lua_setfield(lua, -2, name);
}

void
lua_readonly_install(lua_State *lua)
{
	lua_getglobal(lua, "next");
	lua_pushcclosure(lua, raw_read, 1);
	lua_pushcclosure(lua, pairs, 1);
	lua_setglobal(lua, "pairs");
	lua_pushvalue(lua, LUA_GLOBALSINDEX);
	wrap(lua, "next", raw_read);
	wrap(lua, "rawget", raw_read);
	wrap(lua, "rawset", raw_write);
	lua_getglobal(lua, "table");
	wrap(lua, "foreach", raw_read);
	wrap(lua, "insert", raw_write);
	lua_pop(lua, 2);
}

/* Replaces the table on top with a proxy, and pushes the proxy's metatable. */
static void
make_proxy(lua_State *lua)
{
	lua_newtable(lua);
	lua_createtable(lua, 0, 3);
	lua_pushvalue(lua, -3);
	lua_setfield(lua, -2, "__index");
	lua_pushcfunction(lua, refuse_change);
	lua_setfield(lua, -2, "__newindex");
	lua_pushvalue(lua, -1);
	lua_setmetatable(lua, -3);
	lua_remove(lua, -3);
}

void
lua_readonly_protect(lua_State *lua)
{
	make_proxy(lua);
	/* getmetatable() returns an empty table, which is read-only too. */
	lua_newtable(lua);
	make_proxy(lua);
	lua_pushvalue(lua, -2);
	lua_setfield(lua, -2, "__metatable");
	lua_pop(lua, 1);
	lua_setfield(lua, -2, "__metatable");
	lua_pop(lua, 1);
}
