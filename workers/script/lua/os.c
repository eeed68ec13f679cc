/* os: only os.clock(), as in Redis. Lua's other functions reach the host. */
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <time.h>

#include "workers/script/lua/library.h"

/* Returns the CPU time of the script worker, in seconds. */
static int
os_clock(lua_State *lua)
{
	lua_pushnumber(lua, (lua_Number)clock() / CLOCKS_PER_SEC);
	return 1;
}

void
library_open_os(lua_State *lua)
{
	static const luaL_Reg functions[] = {{"clock", os_clock}, {NULL, NULL}};

	luaL_register(lua, "os", functions);
	lua_pop(lua, 1);
}
