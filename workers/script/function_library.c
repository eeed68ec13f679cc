#include "workers/script/function_library.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <strings.h>

#include "frontend/redis/commands/scripts/resp_functions.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "workers/script/lua/readonly.h"
#include "workers/script/lua_reply.h"

#define REGISTER "redis.register_function"
/* The registry's key for the callbacks of the library that is loading. */
#define CALLBACKS "callbacks"

/* Where register_function() has its arguments on the stack. */
enum {
	NAME = 1,
	CALLBACK,
	DESCRIPTION,
	FLAGS,
	NAMED
};

static int
refuse(lua_State *lua, const char *text)
{
	lua_reply_push_error(lua, lua_pushfstring(lua, "ERR %s", text));
	return lua_error(lua);
}

/* Moves the value on top of the stack to the position that its key names. */
static void
place_named_argument(lua_State *lua)
{
	static const struct {
		const char *key;
		int type;
		const char *error;
	} arguments[] = {
	    {"function_name", LUA_TSTRING,
		"function_name argument given to " REGISTER
		" must be a string"},
	    {"callback", LUA_TFUNCTION,
		"callback argument given to " REGISTER " must be a function"},
	    {"description", LUA_TSTRING,
		"description argument given to " REGISTER " must be a string"},
	    {"flags", LUA_TTABLE,
		"flags argument to " REGISTER
		" must be a table representing function flags"},
	};
	int index = NAME;

	if (!lua_isstring(lua, -2))
		refuse(lua,
		    "named argument key given to " REGISTER " is not a string");
	while (index <= FLAGS &&
	    strcasecmp(lua_tostring(lua, -2), arguments[index - NAME].key) != 0)
		index++;
	if (index > FLAGS)
		refuse(lua, "unknown argument given to " REGISTER);
	/* A number is accepted as a string. */
	(void)lua_tostring(lua, -1);
	if (lua_type(lua, -1) != arguments[index - NAME].type)
		refuse(lua, arguments[index - NAME].error);
	lua_replace(lua, index);
}

/* Replaces the only argument, a table, by positional arguments. */
static void
unpack_named_arguments(lua_State *lua)
{
	if (!lua_istable(lua, 1))
		refuse(lua,
		    "calling " REGISTER " with a single argument is only "
		    "applicable to Lua table (representing named arguments).");
	while (lua_gettop(lua) < NAMED) {
		lua_pushnil(lua);
		lua_insert(lua, 1);
	}
	for (lua_pushnil(lua); lua_next(lua, NAMED) != 0;)
		place_named_argument(lua);
	if (lua_isnil(lua, NAME))
		refuse(lua, REGISTER " must get a function name argument");
	if (lua_isnil(lua, CALLBACK))
		refuse(lua, REGISTER " must get a callback argument");
}

static uint8_t
parse_flags(lua_State *lua)
{
	unsigned flags = 0;

	for (int i = 1; lua_istable(lua, FLAGS); i++) {
		unsigned flag = 0;

		lua_rawgeti(lua, FLAGS, i);
		if (lua_isnil(lua, -1))
			break;
		while (flag < SCRIPT_FLAG_COUNT &&
		    (!lua_isstring(lua, -1) ||
			strcasecmp(lua_tostring(lua, -1),
			    script_flag_names[flag]) != 0))
			flag++;
		if (flag == SCRIPT_FLAG_COUNT)
			refuse(lua, "unknown flag given");
		flags |= 1u << flag;
		lua_pop(lua, 1);
	}
	return (uint8_t)flags;
}

static void
check_arguments(lua_State *lua)
{
	int count = lua_gettop(lua);

	if (count < 1 || count > 2)
		refuse(lua, "wrong number of arguments to " REGISTER);
	else if (count == 1)
		unpack_named_arguments(lua);
	else if (!lua_isstring(lua, NAME))
		refuse(lua, "first argument to " REGISTER " must be a string");
	else if (!lua_isfunction(lua, CALLBACK))
		refuse(
		    lua, "second argument to " REGISTER " must be a function");
	lua_settop(lua, FLAGS);
}

static int
register_function(lua_State *lua)
{
	struct function_loader *loader =
	    lua_touserdata(lua, lua_upvalueindex(1));
	struct function_record function;
	struct function_record other;

	if (loader->records == NULL)
		return refuse(lua,
		    REGISTER " can only be called on FUNCTION LOAD command");
	check_arguments(lua);
	function = (struct function_record){.name = lua_reply_string(lua, NAME),
	    .flags = parse_flags(lua),
	    .has_description = !lua_isnil(lua, DESCRIPTION),
	    .description = lua_reply_string(lua, DESCRIPTION)};
	if (!function_name_is_valid(function.name))
		return refuse(lua, FUNCTION_ERROR_NAME);
	if (function_record_find(
		buffer_slice(loader->records), function.name, &other))
		return refuse(lua, "Function already exists in the library");
	/* The records are outside Lua's memory limit. */
	if (buffer_size(loader->records) + function.description.size >
	    FUNCTION_CATALOG_BYTES_MAX)
		return refuse(lua,
		    lua_pushfstring(lua,
			"the names and descriptions exceed their size limit of "
			"%d bytes",
			(int)FUNCTION_CATALOG_BYTES_MAX));
	function_record_add(loader->records, &function);
	lua_getfield(lua, LUA_REGISTRYINDEX, CALLBACKS);
	lua_pushvalue(lua, NAME);
	lua_pushvalue(lua, CALLBACK);
	lua_rawset(lua, -3);
	return 0;
}

/* Pushes an empty table that refuses unknown names, as `globals` does. */
static void
push_strict_table(lua_State *lua, int globals)
{
	lua_newtable(lua);
	(void)lua_getmetatable(lua, globals);
	lua_setmetatable(lua, -2);
}

static void
push_load_globals(struct function_loader *loader, lua_State *lua, int globals)
{
	static const char *const shared[] = {"log", "LOG_DEBUG", "LOG_VERBOSE",
	    "LOG_NOTICE", "LOG_WARNING", "REDIS_VERSION", "REDIS_VERSION_NUM"};

	push_strict_table(lua, globals);
	push_strict_table(lua, globals);
	lua_getfield(lua, globals, "redis");
	for (size_t i = 0; i < sizeof(shared) / sizeof(shared[0]); i++) {
		lua_getfield(lua, -1, shared[i]);
		lua_setfield(lua, -3, shared[i]);
	}
	lua_pop(lua, 1);
	lua_pushlightuserdata(lua, loader);
	lua_pushcclosure(lua, register_function, 1);
	lua_setfield(lua, -2, "register_function");
	lua_readonly_protect(lua);
	lua_pushvalue(lua, -1);
	lua_setfield(lua, -3, "redis");
	lua_setfield(lua, -2, "server");
}

/* Selects the globals of libraries. Allocates nothing after its first call. */
static void
forward_to(const struct function_loader *loader, lua_State *lua, int globals)
{
	lua_rawgeti(lua, LUA_REGISTRYINDEX, loader->forwarder);
	lua_rawgeti(lua, LUA_REGISTRYINDEX, globals);
	lua_setfield(lua, -2, "__index");
	lua_pop(lua, 1);
}

void
function_loader_init(struct function_loader *loader, lua_State *lua)
{
	int globals = lua_gettop(lua);

	lua_pushvalue(lua, globals);
	loader->run_globals = luaL_ref(lua, LUA_REGISTRYINDEX);
	push_load_globals(loader, lua, globals);
	loader->load_globals = luaL_ref(lua, LUA_REGISTRYINDEX);
	lua_newtable(lua);
	lua_newtable(lua);
	lua_pushvalue(lua, -1);
	loader->forwarder = luaL_ref(lua, LUA_REGISTRYINDEX);
	lua_setmetatable(lua, -2);
	lua_readonly_protect(lua);
	loader->environment = luaL_ref(lua, LUA_REGISTRYINDEX);
	forward_to(loader, lua, loader->run_globals);
}

int
function_loader_run(
    struct function_loader *loader, lua_State *lua, struct buffer *records)
{
	int status;

	lua_rawgeti(lua, LUA_REGISTRYINDEX, loader->environment);
	(void)lua_setfenv(lua, -2);
	lua_newtable(lua);
	lua_setfield(lua, LUA_REGISTRYINDEX, CALLBACKS);
	forward_to(loader, lua, loader->load_globals);
	loader->records = records;
	status = lua_pcall(lua, 0, 0, 0);
	loader->records = NULL;
	forward_to(loader, lua, loader->run_globals);
	if (status == 0)
		lua_getfield(lua, LUA_REGISTRYINDEX, CALLBACKS);
	return status;
}
