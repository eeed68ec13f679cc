#include "kvctl/migrate/export/export_libraries.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/text.h"

/*
 * Lua's compiler resolves the scopes: the code becomes the body of a closure,
 * which captures the local `server` only if the code uses the global one.
 */
bool
export_library_needs_valkey(struct slice code)
{
	lua_State *lua = luaL_newstate();
	struct buffer chunk = {0};
	struct slice shebang;
	bool needs_valkey;

	CHECK(lua != NULL);
	(void)text_cut(&code, '\n', &shebang);
	buffer_printf(&chunk, "local server return function(...) ");
	buffer_append_slice(&chunk, code);
	buffer_printf(&chunk, "\nend");
	needs_valkey = luaL_loadbuffer(lua, (const char *)chunk.data,
			   buffer_size(&chunk), "library") != 0 ||
	    lua_pcall(lua, 0, 1, 0) != 0 || lua_getupvalue(lua, -1, 1) != NULL;
	buffer_deinit(&chunk);
	lua_close(lua);
	return needs_valkey;
}
