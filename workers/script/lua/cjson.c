#include "workers/script/lua/cjson.h"

#include <limits.h>
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stddef.h>

#include "workers/script/lua/library.h"

static const struct cjson_settings defaults = {
    .sparse_ratio = 2,
    .sparse_safe = 10,
    .encode_depth_max = 1000,
    .decode_depth_max = 1000,
    .precision = 14,
    .keep_buffer = CJSON_ON,
    .decode_invalid = CJSON_ON,
};

/* The same, to change, for a function that takes up to `count` arguments. */
static struct cjson_settings *
open_settings(lua_State *lua, int count)
{
	luaL_argcheck(lua, lua_gettop(lua) <= count, count + 1,
	    "found too many arguments");
	lua_settop(lua, count);
	return lua_touserdata(lua, lua_upvalueindex(1));
}

/* Takes argument `index` unless it is nil, and pushes what is set. */
static void
set_number(lua_State *lua, int index, int min, int max, int *setting)
{
	if (!lua_isnil(lua, index)) {
		int value = (int)luaL_checkinteger(lua, index);

		if (value < min || value > max) {
			lua_pushfstring(lua,
			    "expected integer between %d and %d", min, max);
			/* Whichever it is, Redis blames the first. */
			luaL_argerror(lua, 1, lua_tostring(lua, -1));
		}
		*setting = value;
	}
	lua_pushinteger(lua, *setting);
}

/* The same for an option; `last` is the last one that it may be. */
static void
set_option(lua_State *lua, int index, enum cjson_option last, int *setting)
{
	static const char *const on_or_off[] = {"off", "on", NULL};
	static const char *const all[] = {"off", "on", "null", NULL};

	if (lua_isboolean(lua, index))
		*setting = lua_toboolean(lua, index) ? CJSON_ON : CJSON_OFF;
	else if (!lua_isnil(lua, index))
		*setting = luaL_checkoption(
		    lua, index, NULL, last == CJSON_NULL ? all : on_or_off);
	if (*setting == CJSON_NULL)
		lua_pushliteral(lua, "null");
	else
		lua_pushboolean(lua, *setting == CJSON_ON);
}

static int
cjson_encode_sparse_array(lua_State *lua)
{
	struct cjson_settings *settings = open_settings(lua, 3);

	set_option(lua, 1, CJSON_ON, &settings->sparse_convert);
	set_number(lua, 2, 0, INT_MAX, &settings->sparse_ratio);
	set_number(lua, 3, 0, INT_MAX, &settings->sparse_safe);
	return 3;
}

/* The functions that set one thing: an option up to `last`, or a number. */
static const struct setting {
	const char *name;
	size_t offset;
	enum cjson_option last;
	int max;
} simple[] = {
#define SETTING(name, field, last, max)                                 \
	{                                                               \
		name, offsetof(struct cjson_settings, field), last, max \
	}
    SETTING("encode_max_depth", encode_depth_max, CJSON_OFF, INT_MAX),
    SETTING("decode_max_depth", decode_depth_max, CJSON_OFF, INT_MAX),
    SETTING("encode_number_precision", precision, CJSON_OFF, 14),
    SETTING("encode_keep_buffer", keep_buffer, CJSON_ON, 0),
    SETTING("encode_invalid_numbers", encode_invalid, CJSON_NULL, 0),
    SETTING("decode_invalid_numbers", decode_invalid, CJSON_ON, 0),
};

static int
cjson_set(lua_State *lua)
{
	const struct setting *setting =
	    lua_touserdata(lua, lua_upvalueindex(2));
	int *value = (int *)((char *)open_settings(lua, 1) + setting->offset);

	if (setting->last == CJSON_OFF)
		set_number(lua, 1, 1, setting->max, value);
	else
		set_option(lua, 1, setting->last, value);
	return 1;
}

/* Pushes the library, with settings of its own. */
static int
cjson_new(lua_State *lua)
{
	static const struct luaL_Reg functions[] = {
	    {"decode", cjson_decode},
	    {"encode", cjson_encode},
	    {"encode_sparse_array", cjson_encode_sparse_array},
	    {"new", cjson_new},
	    {NULL, NULL},
	};
	struct cjson_settings *settings;

	lua_newtable(lua);
	settings = lua_newuserdata(lua, sizeof(*settings));
	*settings = defaults;
	for (const struct luaL_Reg *each = functions; each->name != NULL;
	     each++) {
		lua_pushvalue(lua, -1);
		lua_pushcclosure(lua, each->func, 1);
		lua_setfield(lua, -3, each->name);
	}
	for (size_t i = 0; i < sizeof(simple) / sizeof(simple[0]); i++) {
		lua_pushvalue(lua, -1);
		lua_pushlightuserdata(lua, (void *)&simple[i]);
		lua_pushcclosure(lua, cjson_set, 2);
		lua_setfield(lua, -3, simple[i].name);
	}
	lua_pop(lua, 1);
	lua_pushlightuserdata(lua, NULL);
	lua_setfield(lua, -2, "null");
	lua_pushliteral(lua, "cjson");
	lua_setfield(lua, -2, "_NAME");
	lua_pushliteral(lua, "2.1.0");
	lua_setfield(lua, -2, "_VERSION");
	return 1;
}

void
library_open_cjson(lua_State *lua)
{
	cjson_new(lua);
	lua_setglobal(lua, "cjson");
}
