#include "tests/support/lua/lua_check.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <lua5.1/lualib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "workers/script/lua/libraries.h"

#define NEVER (-1L)

/* Refuses from when `*context` has come to 0. */
static void *
allocate(void *context, void *block, size_t old_size, size_t size)
{
	long *left = context;

	if (size == 0) {
		free(block);
		return NULL;
	}
	/* Lua counts on blocks to become smaller. */
	if (size > old_size && *left != NEVER) {
		if (*left == 0)
			return NULL;
		--*left;
	}
	return realloc(block, size);
}

/* Returns pcall's status, with the value or the error on the stack. */
static int
run(lua_State *lua, const char *expression, long *left, long allocations)
{
	int status;

	luaL_openlibs(lua);
	lua_libraries_open(lua);
	lua_pushfstring(lua, "return %s", expression);
	CHECK(luaL_loadstring(lua, lua_tostring(lua, -1)) == 0);
	lua_gc(lua, LUA_GCCOLLECT, 0);
	*left = allocations;
	status = lua_pcall(lua, 0, 1, 0);
	*left = NEVER;
	return status;
}

bool
lua_holds(const char *expression)
{
	long left = NEVER;
	lua_State *lua = lua_newstate(allocate, &left);
	int status = run(lua, expression, &left, NEVER);
	bool holds = status == 0 && lua_toboolean(lua, -1);

	if (status != 0)
		fprintf(stderr, "%s\n", lua_tostring(lua, -1));
	lua_close(lua);
	return holds;
}

bool
lua_fails(const char *expression, const char *error)
{
	long left = NEVER;
	lua_State *lua = lua_newstate(allocate, &left);
	int status = run(lua, expression, &left, NEVER);
	const char *text = status == 0 ? "no error" : lua_tostring(lua, -1);
	/* In front is the place: [string "return ..."]:1: */
	const char *found = strstr(text, error);
	bool fails = found != NULL && found[strlen(error)] == '\0';

	if (!fails)
		fprintf(stderr, "%s\n", text);
	lua_close(lua);
	return fails;
}

bool
lua_survives_refusals(const char *expression)
{
	int status = LUA_ERRMEM;
	bool holds = false;

	for (long i = 0; status == LUA_ERRMEM; i++) {
		long left = NEVER;
		lua_State *lua = lua_newstate(allocate, &left);

		status = run(lua, expression, &left, i);
		holds = status == 0 && lua_toboolean(lua, -1);
		lua_close(lua);
	}
	return holds;
}
