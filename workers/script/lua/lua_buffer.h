/*
 * lua_buffer - bytes that grow in the memory of a Lua state, for a function
 * that uses the stack between two of them, which luaL_Buffer forbids.
 *
 * Ownership  A stack position holds the bytes, so they go when the function
 *            returns or raises an error.
 */
#ifndef WORKERS_SCRIPT_LUA_LUA_BUFFER_H
#define WORKERS_SCRIPT_LUA_LUA_BUFFER_H

#include <stddef.h>

struct lua_State;

struct lua_buffer {
	struct lua_State *lua;
	int position;
	char *data; /* NULL while there is no room */
	size_t size;
	size_t capacity;
};

/* Makes an empty one, and pushes its position, which must stay where it is. */
void lua_buffer_init(struct lua_buffer *buffer, struct lua_State *lua);

/* Appends, or raises an error. Needs a free position on the stack. */
void
lua_buffer_append(struct lua_buffer *buffer, const void *bytes, size_t size);

/* Pushes all bytes as a string. */
void lua_buffer_push(const struct lua_buffer *buffer);

#endif
