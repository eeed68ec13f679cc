#include "workers/script/redis_library.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <openssl/sha.h>

#include "common/base/mem.h"
#include "common/codec/hex.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "frontend/redis/commands/resp_commands.h"
#include "common/protocols/resp/resp_number.h"
#include "workers/script/lua_reply.h"
#include "workers/script/script_commands.h"

#define REPLY_KEEP_BYTES_MAX (1u << 20)

/* RESP_REDIS_VERSION, a byte for each part. */
#define REDIS_VERSION_NUMBER 0x00070400

void
sha1_text(struct slice bytes, char out[SHA1_TEXT_BYTES])
{
	uint8_t digest[SHA_DIGEST_LENGTH];

	SHA1(bytes.data, bytes.size, digest);
	hex_format(out, digest, sizeof(digest));
}

void
redis_library_deinit(struct redis_library *library)
{
	mem_free(library->arguments);
	mem_free(library->numbers);
	buffer_deinit(&library->reply);
}

static struct redis_library *
library_of(lua_State *lua)
{
	return lua_touserdata(lua, lua_upvalueindex(1));
}

static int
fail(lua_State *lua, const char *text)
{
	lua_reply_push_error(lua, text);
	return lua_error(lua);
}

/* Makes slices of the arguments, a command; or says what is wrong with them. */
static const char *
take_arguments(lua_State *lua, struct redis_library *library)
{
	int count = lua_gettop(lua);

	if (count == 0)
		return "ERR Please specify at least one argument for this "
		       "redis lib call";
	if (count > library->capacity) {
		library->arguments = mem_resize(library->arguments,
		    (size_t)count * sizeof(*library->arguments));
		library->numbers = mem_resize(
		    library->numbers, (size_t)count * RESP_NUMBER_BYTES_MAX);
		library->capacity = count;
	}
	for (int i = 0; i < count; i++) {
		int type = lua_type(lua, i + 1);
		const char *bytes;
		char *text =
		    library->numbers + (size_t)i * RESP_NUMBER_BYTES_MAX;
		size_t size;

		if (type == LUA_TNUMBER) {
			size = resp_number_format_argument(
			    lua_tonumber(lua, i + 1), text);
			bytes = text;
		} else if (type == LUA_TSTRING) {
			bytes = lua_tolstring(lua, i + 1, &size);
		} else {
			return "ERR Lua redis lib command arguments must be "
			       "strings or integers";
		}
		library->arguments[i] = slice_of(bytes, size);
	}
	return NULL;
}

void
redis_library_drop_reply(struct redis_library *library)
{
	buffer_clear(&library->reply, REPLY_KEEP_BYTES_MAX);
}

/* Runs the command that the arguments are; its reply is on the stack. */
static bool
run_command(lua_State *lua)
{
	struct redis_library *library = library_of(lua);
	uint32_t count = (uint32_t)lua_gettop(lua);
	const char *fault = take_arguments(lua, library);
	bool is_error;

	if (fault != NULL) {
		lua_reply_push_error(lua, fault);
		return false;
	}
	redis_library_drop_reply(library);
	script_commands_run(
	    library->commands, library->arguments, count, &library->reply);
	/* The reply has their room: they may be all that a call has. */
	lua_settop(lua, 0);
	lua_reply_push(lua, buffer_slice(&library->reply));
	is_error = library->reply.data[library->reply.start] == '-';
	redis_library_drop_reply(library);
	return !is_error;
}

static int
redis_pcall(lua_State *lua)
{
	(void)run_command(lua);
	return 1;
}

static int
redis_call(lua_State *lua)
{
	return run_command(lua) ? 1 : lua_error(lua);
}

static int
redis_sha1hex(lua_State *lua)
{
	char text[SHA1_TEXT_BYTES];

	if (lua_gettop(lua) != 1)
		return fail(lua, "ERR wrong number of arguments");
	sha1_text(lua_reply_string(lua, 1), text);
	lua_pushstring(lua, text);
	return 1;
}

/* The table that a reply of one line is. */
static int
reply_of(lua_State *lua, const char *field)
{
	if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
		lua_reply_push_error(
		    lua, "ERR wrong number or type of arguments");
		return 1;
	}
	lua_createtable(lua, 0, 1);
	lua_insert(lua, 1);
	lua_setfield(lua, 1, field);
	return 1;
}

static int
redis_status_reply(lua_State *lua)
{
	return reply_of(lua, "ok");
}

/* Without a code word in front, "ERR" is put there. */
static int
redis_error_reply(lua_State *lua)
{
	const char *text;

	if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
		return reply_of(lua, "err");
	text = lua_tostring(lua, 1);
	if (text[0] == '-')
		text++;
	lua_pushfstring(lua, strchr(text, ' ') == NULL ? "ERR %s" : "%s", text);
	lua_replace(lua, 1);
	return reply_of(lua, "err");
}

/* Replaces control characters, so that a script cannot forge log lines. */
static void
write_log(enum log_level level, struct slice text)
{
	static struct log_limiter limiter = {.interval_ms = 100};
	uint64_t suppressed;
	char line[256];
	size_t size =
	    text.size < sizeof(line) - 1 ? text.size : sizeof(line) - 1;

	if (!log_limiter_pass(
		&limiter, clock_monotonic_ms(&clock_system), &suppressed))
		return;
	for (size_t i = 0; i < size; i++)
		line[i] = text.data[i] < ' ' || text.data[i] == '"' ||
			text.data[i] == 127
		    ? ' '
		    : (char)text.data[i];
	line[size] = '\0';
	log_event(level, "script_log", "text=\"%s\"", line);
}

static int
redis_log(lua_State *lua)
{
	/* By redis.LOG_DEBUG and so on. */
	static const enum log_level levels[] = {
	    LOG_DEBUG, LOG_DEBUG, LOG_INFO, LOG_WARN};
	int count = lua_gettop(lua);
	lua_Number level;

	if (count < 2)
		return fail(
		    lua, "ERR redis.log() requires two arguments or more.");
	if (!lua_isnumber(lua, 1))
		return fail(
		    lua, "ERR First argument must be a number (log level).");
	level = lua_tonumber(lua, 1);
	if (!(level >= 0 && level <= 3))
		return fail(lua, "ERR Invalid debug level.");
	for (int i = 2; i <= count; i++)
		if (!lua_isstring(lua, i)) {
			lua_pushliteral(lua, "");
			lua_replace(lua, i);
		}
	lua_concat(lua, count - 1);
	write_log(levels[(int)level], lua_reply_string(lua, -1));
	return 0;
}

static int
redis_setresp(lua_State *lua)
{
	lua_Number version = lua_tonumber(lua, 1);

	if (lua_gettop(lua) != 1)
		return fail(lua, "ERR redis.setresp() requires one argument.");
	if (version != 2 && version != 3)
		return fail(lua, "ERR RESP version must be 2 or 3.");
	script_commands_client(library_of(lua)->commands)->is_resp3 =
	    version == 3;
	return 0;
}

/* There is just one way in which writes reach other nodes. */
static int
redis_replicate_commands(lua_State *lua)
{
	lua_pushboolean(lua, 1);
	return 1;
}

static int
redis_set_repl(lua_State *lua)
{
	return lua_gettop(lua) == 1
	    ? 0
	    : fail(lua, "ERR redis.set_repl() requires two arguments.");
}

/* There is no debugger. */
static int
redis_breakpoint(lua_State *lua)
{
	lua_pushboolean(lua, 0);
	return 1;
}

static int
redis_debug(lua_State *lua)
{
	return 0;
}

static int
redis_acl_check_cmd(lua_State *lua)
{
	struct redis_library *library = library_of(lua);
	uint32_t count = (uint32_t)lua_gettop(lua);
	const char *fault = take_arguments(lua, library);
	bool may = false;

	if (fault == NULL &&
	    !script_commands_check(
		library->commands, library->arguments, count, &may))
		fault = "ERR Invalid command passed to redis.acl_check_cmd()";
	if (fault != NULL)
		return fail(lua, fault);
	lua_pushboolean(lua, may);
	return 1;
}

void
redis_library_push(lua_State *lua, struct redis_library *library)
{
	static const luaL_Reg functions[] = {
	    {"call", redis_call},
	    {"pcall", redis_pcall},
	    {"sha1hex", redis_sha1hex},
	    {"status_reply", redis_status_reply},
	    {"error_reply", redis_error_reply},
	    {"log", redis_log},
	    {"setresp", redis_setresp},
	    {"replicate_commands", redis_replicate_commands},
	    {"set_repl", redis_set_repl},
	    {"breakpoint", redis_breakpoint},
	    {"debug", redis_debug},
	    {"acl_check_cmd", redis_acl_check_cmd},
	};
	static const struct {
		const char *name;
		int value;
	} numbers[] = {
	    {"LOG_DEBUG", 0},
	    {"LOG_VERBOSE", 1},
	    {"LOG_NOTICE", 2},
	    {"LOG_WARNING", 3},
	    {"REPL_ALL", 3},
	    {"REPL_AOF", 1},
	    {"REPL_NONE", 0},
	    {"REPL_REPLICA", 2},
	    {"REPL_SLAVE", 2},
	    {"REDIS_VERSION_NUM", REDIS_VERSION_NUMBER},
	};

	lua_newtable(lua);
	for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++) {
		lua_pushlightuserdata(lua, library);
		lua_pushcclosure(lua, functions[i].func, 1);
		lua_setfield(lua, -2, functions[i].name);
	}
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		lua_pushinteger(lua, numbers[i].value);
		lua_setfield(lua, -2, numbers[i].name);
	}
	lua_pushliteral(lua, RESP_REDIS_VERSION);
	lua_setfield(lua, -2, "REDIS_VERSION");
}

/* Errors */

/* Puts the text that an error has in place of its table, if it has one. */
static void
untable(lua_State *lua)
{
	if (!lua_istable(lua, -1))
		return;
	lua_getfield(lua, -1, "err");
	if (lua_isstring(lua, -1))
		lua_replace(lua, -2);
	else
		lua_pop(lua, 1);
}

int
redis_library_pcall(lua_State *lua)
{
	int status;

	luaL_checkany(lua, 1);
	status = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0);
	if (status != 0)
		untable(lua);
	lua_pushboolean(lua, status == 0);
	lua_insert(lua, 1);
	return lua_gettop(lua);
}

int
redis_library_describe(lua_State *lua)
{
	bool is_table = lua_istable(lua, 1);
	lua_Debug place = {0};

	lua_settop(lua, 1);
	untable(lua);
	/* Skips C functions, which have no line in the script. */
	for (int level = 1; lua_getstack(lua, level, &place) != 0; level++) {
		lua_getinfo(lua, "Sl", &place);
		if (place.currentline >= 0)
			break;
	}
	lua_pushfstring(lua, "%s%s", is_table ? "" : "ERR ",
	    lua_isstring(lua, 1) ? lua_tostring(lua, 1)
				 : luaL_typename(lua, 1));
	if (place.currentline > 0)
		lua_pushfstring(lua, "%s script: %s, on %s:%d.",
		    lua_tostring(lua, -1), library_of(lua)->script,
		    place.source, place.currentline);
	return 1;
}
