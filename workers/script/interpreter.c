#include "workers/script/interpreter.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <lua5.1/lualib.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/arena.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/base/text.h"
#include "common/os/clock.h"
#include "frontend/redis/commands/resp_commands.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/script/function_library.h"
#include "workers/script/lua/guards.h"
#include "workers/script/lua/libraries.h"
#include "workers/script/lua/readonly.h"
#include "workers/script/lua_reply.h"
#include "workers/script/redis_library.h"
#include "workers/script/script_commands.h"

/* Scripts that are kept compiled. */
#define FUNCTIONS_MAX 10000

/* A state is replaced after this time, to drop scripts that are out of use. */
#define STATE_AGE_MS_MAX 86400000

/* More than that is collected before the next script. */
#define GARBAGE_BYTES_MAX (16u << 20)

#define CHUNK_NAME "@user_script"
#define LIBRARY_CHUNK_NAME "@user_function"

/* Memory is kept by size, in steps of these; what has more is malloc()'s. */
#define PIECE_BYTES 16u
#define PIECE_SIZES 32u

/* A free piece serves only its own size, so more are held than are in use. */
#define HELD_PER_USED 2

struct piece {
	struct piece *next;
};

struct interpreter {
	lua_State *volatile lua;
	struct redis_library library;
	struct function_loader loader;
	size_t bytes; /* in use */
	struct arena pieces;
	struct piece *free[PIECE_SIZES + 1];
	/* In the registry: */
	int functions; /* the compiled scripts by number, which is by name */
	int runner; /* run() with all that it needs */
	uint64_t generation; /* of the Lua state, from 1 */
	uint64_t opened_ms; /* of that state, by the monotonic clock */
	int next; /* the number of the state's next function */
	bool lacked_memory; /* even if the script caught the error */
	size_t bytes_max;
	char memory_error[96];
	bool collector_is_set; /* by a script, in its way */
	volatile sig_atomic_t is_stopped;
};

/* Memory */

static size_t
size_of(size_t bytes)
{
	return (bytes + PIECE_BYTES - 1) / PIECE_BYTES;
}

static void *
take(struct interpreter *interpreter, size_t size)
{
	struct piece *piece;

	if (size > PIECE_SIZES)
		return malloc(size * PIECE_BYTES);
	piece = interpreter->free[size];
	if (piece == NULL)
		return arena_new(&interpreter->pieces, size * PIECE_BYTES);
	interpreter->free[size] = piece->next;
	/* The collector frees pieces long before their reuse, in any order. */
	__builtin_prefetch(piece->next, 1);
	return piece;
}

static void
give_back(struct interpreter *interpreter, struct piece *piece, size_t size)
{
	if (size > PIECE_SIZES) {
		free(piece);
	} else if (size > 0) {
		piece->next = interpreter->free[size];
		interpreter->free[size] = piece;
	}
}

static bool
has_room(const struct interpreter *interpreter, size_t more_bytes)
{
	return interpreter->bytes + more_bytes <= interpreter->bytes_max &&
	    interpreter->pieces.size_bytes <=
	    HELD_PER_USED * interpreter->bytes_max;
}

static __attribute__((noinline)) void *
resize_any(
    struct interpreter *interpreter, void *old, size_t old_bytes, size_t bytes)
{
	size_t old_size = size_of(old_bytes);
	size_t size = size_of(bytes);
	void *memory = old;

	if (bytes > old_bytes && !has_room(interpreter, bytes - old_bytes)) {
		interpreter->lacked_memory = true;
		return NULL;
	}
	if (size != old_size) {
		memory = size > 0 ? take(interpreter, size) : NULL;
		if (memory == NULL && size > 0)
			return NULL;
		if (size > 0 && old_size > 0)
			memcpy(
			    memory, old, bytes < old_bytes ? bytes : old_bytes);
		give_back(interpreter, old, old_size);
	}
	interpreter->bytes += bytes - old_bytes;
	return memory;
}

/* Most calls free or reuse a piece, and these call no other function. */
static void *
resize(void *context, void *old, size_t old_bytes, size_t bytes)
{
	struct interpreter *interpreter = context;

	if (bytes == 0 && size_of(old_bytes) <= PIECE_SIZES) {
		give_back(interpreter, old, size_of(old_bytes));
		interpreter->bytes -= old_bytes;
		return NULL;
	}
	if (old_bytes == 0 && size_of(bytes) <= PIECE_SIZES &&
	    interpreter->free[size_of(bytes)] != NULL &&
	    has_room(interpreter, bytes)) {
		void *memory = take(interpreter, size_of(bytes));

		interpreter->bytes += bytes;
		return memory;
	}
	return resize_any(interpreter, old, old_bytes, bytes);
}

/* Globals */

static int
refuse_name(lua_State *lua)
{
	return luaL_error(lua,
	    "Script attempted to access nonexistent global variable '%s'",
	    lua_tostring(lua, 2) != NULL ? lua_tostring(lua, 2) : "?");
}

/* Compiled code is not checked by Lua, so only text is taken. */
static int
load_text(lua_State *lua, const char *bytes, size_t size, const char *name)
{
	if (size > 0 && bytes[0] == LUA_SIGNATURE[0]) {
		lua_pushliteral(lua, "attempt to load compiled code");
		return LUA_ERRSYNTAX;
	}
	return luaL_loadbuffer(lua, bytes, size, name);
}

static int
careful_loadstring(lua_State *lua)
{
	size_t size;
	const char *bytes = luaL_checklstring(lua, 1, &size);

	if (load_text(lua, bytes, size, luaL_optstring(lua, 2, bytes)) == 0)
		return 1;
	lua_pushnil(lua);
	lua_insert(lua, -2);
	return 2;
}

/* Calls a function for the parts of the text, until one is none. */
static int
careful_load(lua_State *lua)
{
	luaL_Buffer text;

	luaL_checktype(lua, 1, LUA_TFUNCTION);
	lua_settop(lua, 2);
	luaL_buffinit(lua, &text);
	for (;;) {
		lua_pushvalue(lua, 1);
		lua_call(lua, 0, 1);
		if (lua_isnil(lua, -1) || lua_objlen(lua, -1) == 0)
			break;
		if (!lua_isstring(lua, -1))
			return luaL_error(
			    lua, "reader function must return a string");
		luaL_addvalue(&text);
	}
	lua_pop(lua, 1);
	luaL_pushresult(&text);
	lua_replace(lua, 1);
	if (lua_isnil(lua, 2)) {
		lua_pushliteral(lua, "=(load)");
		lua_replace(lua, 2);
	}
	lua_settop(lua, 2);
	return careful_loadstring(lua);
}

/* As Lua's, which it has as its upvalue; what it sets is for one script. */
static int
careful_collectgarbage(lua_State *lua)
{
	struct interpreter *interpreter =
	    lua_touserdata(lua, lua_upvalueindex(2));

	interpreter->collector_is_set = true;
	lua_pushvalue(lua, lua_upvalueindex(1));
	lua_insert(lua, 1);
	lua_call(lua, lua_gettop(lua) - 1, LUA_MULTRET);
	return lua_gettop(lua);
}

/* Strings reach their functions through their metatable. */
static void
protect_strings(lua_State *lua)
{
	lua_pushliteral(lua, "");
	CHECK(lua_getmetatable(lua, -1));
	lua_createtable(lua, 0, 1);
	lua_getglobal(lua, "string");
	lua_setfield(lua, -2, "__index");
	lua_readonly_protect(lua);
	lua_setfield(lua, -2, "__metatable");
	lua_pop(lua, 2);
}

/*
 * Keeps the globals that Redis has, and makes them and the libraries read-only.
 * Pushes the writable table of the globals.
 */
static void
choose_globals(lua_State *lua)
{
	static const char *const functions[] = {"assert", "collectgarbage",
	    "error", "gcinfo", "getmetatable", "ipairs", "load", "loadstring",
	    "next", "pairs", "pcall", "rawequal", "rawget", "rawset", "select",
	    "setmetatable", "tonumber", "tostring", "type", "unpack", "xpcall",
	    "_VERSION"};
	static const char *const libraries[] = {"bit", "cjson", "cmsgpack",
	    "coroutine", "math", "os", "redis", "string", "struct", "table"};

	lua_newtable(lua);
	for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++) {
		lua_getglobal(lua, functions[i]);
		lua_setfield(lua, -2, functions[i]);
	}
	for (size_t i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++) {
		lua_getglobal(lua, libraries[i]);
		lua_readonly_protect(lua);
		lua_pushvalue(lua, -1);
		lua_setglobal(lua, libraries[i]);
		lua_setfield(lua, -2, libraries[i]);
	}
	/* Valkey's name for the table `redis`. */
	lua_getfield(lua, -1, "redis");
	lua_setfield(lua, -2, "server");
	protect_strings(lua);
	lua_createtable(lua, 0, 1);
	lua_pushcfunction(lua, refuse_name);
	lua_setfield(lua, -2, "__index");
	lua_setmetatable(lua, -2);
	lua_pushvalue(lua, -1);
	lua_readonly_protect(lua);
	lua_pushvalue(lua, -1);
	lua_setfield(lua, -3, "_G");
	/* Functions that are compiled from now on have these. */
	lua_replace(lua, LUA_GLOBALSINDEX);
}

static void
open_libraries(lua_State *lua)
{
	static const luaL_Reg libraries[] = {
	    {"", luaopen_base},
	    {LUA_TABLIBNAME, luaopen_table},
	    {LUA_STRLIBNAME, luaopen_string},
	    {LUA_MATHLIBNAME, luaopen_math},
	};

	for (size_t i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++) {
		lua_pushcfunction(lua, libraries[i].func);
		lua_pushstring(lua, libraries[i].name);
		lua_call(lua, 1, 0);
	}
	lua_guards_install(lua);
	lua_readonly_install(lua);
	lua_libraries_open(lua);
}

static int run(lua_State *lua);

static int
set_up(lua_State *lua)
{
	struct interpreter *interpreter = lua_touserdata(lua, 1);

	open_libraries(lua);
	lua_register(lua, "loadstring", careful_loadstring);
	lua_register(lua, "load", careful_load);
	lua_getglobal(lua, "collectgarbage");
	lua_pushlightuserdata(lua, interpreter);
	lua_pushcclosure(lua, careful_collectgarbage, 2);
	lua_setglobal(lua, "collectgarbage");
	lua_register(lua, "pcall", redis_library_pcall);
	redis_library_push(lua, &interpreter->library);
	lua_setglobal(lua, "redis");
	lua_newtable(lua);
	lua_pushvalue(lua, -1);
	interpreter->functions = luaL_ref(lua, LUA_REGISTRYINDEX);
	choose_globals(lua);
	function_loader_init(&interpreter->loader, lua);
	lua_pushliteral(lua, "KEYS");
	lua_pushliteral(lua, "ARGV");
	lua_pushlightuserdata(lua, &interpreter->library);
	lua_pushcclosure(lua, redis_library_describe, 1);
	lua_pushcclosure(lua, run, 5);
	interpreter->runner = luaL_ref(lua, LUA_REGISTRYINDEX);
	return 0;
}

static void
open_state(struct interpreter *interpreter)
{
	lua_State *lua = lua_newstate(resize, interpreter);

	CHECK(lua != NULL);
	CHECK(lua_cpcall(lua, set_up, interpreter) == 0);
	interpreter->generation++;
	interpreter->opened_ms = clock_monotonic_ms(&clock_system);
	interpreter->next = 1;
	interpreter->collector_is_set = false;
	interpreter->lua = lua;
	/* The time limit may have expired while the state was replaced. */
	if (interpreter->is_stopped != 0)
		interpreter_stop(interpreter);
}

/* A signal may come meanwhile: interpreter_stop(). */
static void
close_state(struct interpreter *interpreter)
{
	lua_State *lua = interpreter->lua;

	interpreter->lua = NULL;
	lua_close(lua);
	arena_deinit(&interpreter->pieces);
	memset(interpreter->free, 0, sizeof(interpreter->free));
}

struct interpreter *
interpreter_create(struct script_commands *commands)
{
	struct interpreter *interpreter = mem_new(sizeof(*interpreter));

	interpreter->library.commands = commands;
	interpreter_read_budget(interpreter);
	open_state(interpreter);
	return interpreter;
}

void
interpreter_read_budget(struct interpreter *interpreter)
{
	interpreter->bytes_max =
	    memory_budget(BUDGET_INTERPRETER, INTERPRETER_BYTES_MAX);
	snprintf(interpreter->memory_error, sizeof(interpreter->memory_error),
	    interpreter->bytes_max == INTERPRETER_BYTES_MAX
		? "not enough memory"
		: "not enough memory: memory.limit leaves a script %zu MiB",
	    interpreter->bytes_max >> 20);
}

void
interpreter_close(struct interpreter *interpreter)
{
	if (interpreter == NULL)
		return;
	close_state(interpreter);
	redis_library_deinit(&interpreter->library);
	mem_free(interpreter);
}

/* Scripts */

/* Takes the first line off the text if it names the language. */
static void
skip_first_line(struct slice *text)
{
	struct slice rest = *text;
	struct slice line;

	if (text_take(&rest, "#!") && text_cut(&rest, '\n', &line))
		*text = text_behind(*text, strlen("#!") + line.size);
}

struct loading {
	struct interpreter *interpreter;
	const char *name;
	struct slice text;
	int function;
};

/* Makes the text a function, unless there is one of that name. */
static int
load(lua_State *lua)
{
	struct loading *loading = lua_touserdata(lua, 1);
	struct interpreter *interpreter = loading->interpreter;
	struct slice text = loading->text;

	lua_rawgeti(lua, LUA_REGISTRYINDEX, interpreter->functions);
	lua_getfield(lua, -1, loading->name);
	loading->function = (int)lua_tointeger(lua, -1);
	if (loading->function != 0)
		return 0;
	lua_pop(lua, 1);
	skip_first_line(&text);
	if (load_text(lua, (const char *)text.data, text.size, CHUNK_NAME) != 0)
		return lua_error(lua);
	lua_rawseti(lua, -2, interpreter->next);
	lua_pushinteger(lua, interpreter->next);
	lua_setfield(lua, -2, loading->name);
	loading->function = interpreter->next++;
	return 0;
}

/* Nothing of an earlier script is left, but what was compiled. */
static void
tidy_up(struct interpreter *interpreter)
{
	lua_State *lua = interpreter->lua;

	lua_settop(lua, 0);
	redis_library_drop_reply(&interpreter->library);
	/* With more pieces the state is closed, and collecting might fail. */
	if (interpreter->bytes > GARBAGE_BYTES_MAX &&
	    interpreter->pieces.size_bytes <= GARBAGE_BYTES_MAX)
		(void)lua_gc(lua, LUA_GCCOLLECT, 0);
	if (!interpreter->collector_is_set &&
	    interpreter->bytes <= GARBAGE_BYTES_MAX &&
	    interpreter->pieces.size_bytes <= GARBAGE_BYTES_MAX &&
	    interpreter->next <= FUNCTIONS_MAX &&
	    clock_monotonic_ms(&clock_system) <
		interpreter->opened_ms + STATE_AGE_MS_MAX)
		return;
	close_state(interpreter);
	open_state(interpreter);
}

enum status
interpreter_load(struct interpreter *interpreter, const char *name,
    struct slice text, int *function, struct error *err)
{
	struct loading loading = {interpreter, name, text, 0};

	tidy_up(interpreter);
	if (lua_cpcall(interpreter->lua, load, &loading) != 0)
		return error_set(err, STATUS_INVALID, "%s",
		    lua_tostring(interpreter->lua, -1));
	*function = loading.function;
	return STATUS_OK;
}

uint64_t
interpreter_generation(const struct interpreter *interpreter)
{
	return interpreter->generation;
}

/* Libraries. The table of functions has a table of numbers for each. */

struct library_call {
	struct interpreter *interpreter;
	const char *digest;
	struct slice code;
	struct buffer *records;
	const char *name; /* of the function to find */
	int function;
};

/* Pushes the table of functions, and the library's key in it. */
static void
push_library_key(lua_State *lua, const struct library_call *call)
{
	lua_rawgeti(lua, LUA_REGISTRYINDEX, call->interpreter->functions);
	lua_pushfstring(lua, "library %s", call->digest);
}

static int
fail_registration(lua_State *lua)
{
	bool is_reply = lua_istable(lua, -1);

	if (is_reply)
		lua_getfield(lua, -1, "err");
	lua_pushfstring(lua, "Error registering functions: %s%s",
	    is_reply ? "" : "ERR ",
	    lua_isstring(lua, -1) ? lua_tostring(lua, -1) : "unknown error");
	return lua_error(lua);
}

static int
load_library(lua_State *lua)
{
	enum {
		TABLE = 2,
		KEY,
		CALLBACKS
	};
	struct library_call *call = lua_touserdata(lua, 1);
	struct interpreter *interpreter = call->interpreter;
	struct slice code = call->code;

	push_library_key(lua, call);
	skip_first_line(&code);
	if (load_text(lua, (const char *)code.data, code.size,
		LIBRARY_CHUNK_NAME) != 0) {
		lua_pushfstring(
		    lua, "Error compiling function: %s", lua_tostring(lua, -1));
		return lua_error(lua);
	}
	if (function_loader_run(&interpreter->loader, lua, call->records) != 0)
		return fail_registration(lua);
	for (lua_pushnil(lua); lua_next(lua, CALLBACKS) != 0;) {
		lua_rawseti(lua, TABLE, interpreter->next);
		lua_pushvalue(lua, -1);
		lua_pushinteger(lua, interpreter->next++);
		lua_rawset(lua, CALLBACKS);
	}
	lua_rawset(lua, TABLE);
	return 0;
}

enum status
interpreter_load_library(struct interpreter *interpreter, const char *digest,
    struct slice code, struct buffer *records, struct error *err)
{
	struct library_call call = {.interpreter = interpreter,
	    .digest = digest,
	    .code = code,
	    .records = records};

	tidy_up(interpreter);
	interpreter->lacked_memory = false;
	if (lua_cpcall(interpreter->lua, load_library, &call) == 0)
		return STATUS_OK;
	(void)error_set(err,
	    interpreter->lacked_memory || interpreter->is_stopped != 0
		? STATUS_LIMITED
		: STATUS_INVALID,
	    "%s", lua_tostring(interpreter->lua, -1));
	tidy_up(interpreter);
	return err->code;
}

static int
find_function(lua_State *lua)
{
	struct library_call *call = lua_touserdata(lua, 1);

	push_library_key(lua, call);
	lua_rawget(lua, -2);
	if (lua_istable(lua, -1)) {
		lua_getfield(lua, -1, call->name);
		call->function = (int)lua_tointeger(lua, -1);
	}
	return 0;
}

int
interpreter_find_function(
    struct interpreter *interpreter, const char *digest, const char *name)
{
	struct library_call call = {
	    .interpreter = interpreter, .digest = digest, .name = name};

	(void)lua_cpcall(interpreter->lua, find_function, &call);
	lua_settop(interpreter->lua, 0);
	return call.function;
}

/* Running */

/* The upvalues of run(). */
enum {
	FUNCTIONS = lua_upvalueindex(1),
	GLOBALS = lua_upvalueindex(2),
	KEYS = lua_upvalueindex(3),
	ARGV = lua_upvalueindex(4),
	DESCRIBE = lua_upvalueindex(5),
};

/*
 * Makes a table of some arguments. A script has it as a global. For a function
 * it is pushed, and the global of an earlier script is removed.
 */
static void
pass_arguments(lua_State *lua, int name, bool is_function,
    const struct slice *arguments, uint32_t count)
{
	if (!is_function)
		lua_pushvalue(lua, name);
	lua_createtable(lua, (int)count, 0);
	for (uint32_t i = 0; i < count; i++) {
		lua_pushlstring(
		    lua, (const char *)arguments[i].data, arguments[i].size);
		lua_rawseti(lua, -2, (int)i + 1);
	}
	if (is_function) {
		lua_pushvalue(lua, name);
		lua_pushnil(lua);
	}
	lua_rawset(lua, GLOBALS);
}

struct running {
	struct interpreter *interpreter;
	const struct interpreter_script *script;
	struct buffer *out;
	size_t mark;
	bool has_returned;
	bool is_out_of_memory; /* the script did not catch that error */
};

/* Runs the script and writes its reply. An error is that which it has. */
static int
run(lua_State *lua)
{
	struct running *running = lua_touserdata(lua, 1);
	struct interpreter *interpreter = running->interpreter;
	const struct interpreter_script *script = running->script;
	struct lua_reply_form form = {.is_resp3 = script->is_resp3,
	    .end_max = running->mark + RESP_REPLY_BYTES_MAX};
	int status;

	lua_pushvalue(lua, DESCRIBE);
	lua_replace(lua, 1);
	lua_rawgeti(lua, FUNCTIONS, script->function);
	pass_arguments(lua, KEYS, script->is_function, script->arguments,
	    script->key_count);
	pass_arguments(lua, ARGV, script->is_function,
	    script->arguments + script->key_count,
	    script->argument_count - script->key_count);
	status = lua_pcall(lua, script->is_function ? 2 : 0, 1, 1);
	running->is_out_of_memory = status == LUA_ERRMEM;
	if (status != 0)
		return lua_error(lua);
	running->has_returned = true;
	form.has_booleans =
	    script_commands_client(interpreter->library.commands)->is_resp3;
	lua_reply_take(lua, &form, running->out);
	return 0;
}

/* Notes the limits of the interpreter that the script has hit. */
static void
note_limits(const struct running *running)
{
	const struct interpreter *interpreter = running->interpreter;
	struct script_commands *commands = interpreter->library.commands;

	if (buffer_size(running->out) - running->mark > RESP_REPLY_BYTES_MAX)
		script_commands_abort(commands, SCRIPT_ERROR_SIZE);
	if (interpreter->lacked_memory)
		script_commands_hit_limit(commands, interpreter->memory_error);
}

bool
interpreter_run(struct interpreter *interpreter,
    const struct interpreter_script *script, struct buffer *out)
{
	struct running running = {.interpreter = interpreter,
	    .script = script,
	    .out = out,
	    .mark = buffer_size(out)};
	lua_State *lua = interpreter->lua;
	const char *refusal;
	bool has_ended;
	int status;

	interpreter->lacked_memory = false;
	interpreter->library.script = script->name;
	lua_rawgeti(lua, LUA_REGISTRYINDEX, interpreter->runner);
	lua_pushlightuserdata(lua, &running);
	status = lua_pcall(lua, 1, 0, 0);
	running.is_out_of_memory |= status == LUA_ERRMEM;
	if (running.is_out_of_memory)
		interpreter->is_stopped = 1;
	note_limits(&running);
	if (status != 0) {
		out->end = out->start + running.mark;
		resp_write_error(out, "%s%s",
		    running.has_returned ? "ERR " : "",
		    lua_isstring(lua, -1)
			? lua_tostring(lua, -1)
			: "ERR the script raised an error without a message");
	}
	lua_sethook(lua, NULL, 0, 0);
	has_ended = interpreter->is_stopped != 0;
	refusal = script_commands_refusal(interpreter->library.commands);
	/* The stop may come after the last instruction, or be caught. */
	if (running.is_out_of_memory)
		refusal = interpreter->memory_error;
	else if (has_ended)
		refusal = status == 0 ? SCRIPT_ERROR_TIME : NULL;
	if (refusal != NULL) {
		out->end = out->start + running.mark;
		resp_write_error(out, "ERR not applied: %s", refusal);
		has_ended = true;
	}
	tidy_up(interpreter);
	return !has_ended;
}

static void
on_stop(lua_State *lua, lua_Debug *place)
{
	luaL_error(lua, SCRIPT_ERROR_TIME);
}

/*
 * Lua allows setting a hook in a signal handler. The hook stays set, in case
 * the script catches the error.
 */
void
interpreter_stop(struct interpreter *interpreter)
{
	interpreter->is_stopped = 1;
	if (interpreter->lua != NULL)
		lua_sethook(interpreter->lua, on_stop,
		    LUA_MASKCALL | LUA_MASKRET | LUA_MASKCOUNT, 1);
}

void
interpreter_clear_stop(struct interpreter *interpreter)
{
	lua_sethook(interpreter->lua, NULL, 0, 0);
	interpreter->is_stopped = 0;
}
