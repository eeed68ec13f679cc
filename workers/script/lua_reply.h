/*
 * lua_reply - replies of the Redis protocol as values of Lua, and back, as
 * Redis 7.0 turns one into the other.
 */
#ifndef WORKERS_SCRIPT_LUA_REPLY_H
#define WORKERS_SCRIPT_LUA_REPLY_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct lua_State;

/* Pushes the value of a whole reply, of either version. */
void lua_reply_push(struct lua_State *lua, struct slice reply);

/* Pushes the table that an error is. */
void lua_reply_push_error(struct lua_State *lua, const char *text);

/* Borrows the string at `index`. Converts a number; other values are empty. */
struct slice lua_reply_string(struct lua_State *lua, int index);

struct lua_reply_form {
	bool is_resp3; /* the client speaks it ... */
	bool has_booleans; /* ... and the script, too */
	size_t end_max; /* beyond this size of the output an error is raised */
};

/* Pops a value and appends the reply that it is. */
void lua_reply_take(struct lua_State *lua, const struct lua_reply_form *form,
    struct buffer *out);

#endif
