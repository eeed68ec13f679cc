/*
 * lua_chunks - runs chunks of Lua with the libraries of scripts, in one state.
 *
 * Each chunk arrives on stdin as its size in decimal, a newline and its bytes.
 * The string that it returns, or its error, goes to stdout in the same format.
 */
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <lua5.1/lualib.h>
#include <stdio.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "workers/script/lua/libraries.h"

static void
run(lua_State *lua, const char *chunk, size_t size)
{
	const char *result;

	/* The name that chunks have in Redis, as errors begin with it. */
	if (luaL_loadbuffer(lua, chunk, size, "@user_script") == 0)
		(void)lua_pcall(lua, 0, 1, 0);
	result = lua_tolstring(lua, -1, &size);
	CHECK(result != NULL);
	printf("%zu\n", size);
	fwrite(result, 1, size, stdout);
	fflush(stdout);
	lua_settop(lua, 0);
}

int
main(void)
{
	lua_State *lua = luaL_newstate();
	size_t size;

	CHECK(lua != NULL);
	luaL_openlibs(lua);
	lua_libraries_open(lua);
	while (scanf("%zu", &size) == 1 && getchar() == '\n') {
		char *chunk = mem_new(size + 1);

		if (fread(chunk, 1, size, stdin) != size)
			break;
		run(lua, chunk, size);
		mem_free(chunk);
	}
	lua_close(lua);
	return 0;
}
