#include "workers/script/lua/lua_buffer.h"

#include <lua5.1/lua.h>
#include <string.h>

#define CAPACITY_MIN 256

void
lua_buffer_init(struct lua_buffer *buffer, lua_State *lua)
{
	lua_pushnil(lua);
	*buffer = (struct lua_buffer){.lua = lua, .position = lua_gettop(lua)};
}

/* The old bytes are left to the garbage collector. */
static void
grow(struct lua_buffer *buffer, size_t more)
{
	size_t capacity = 2 * buffer->capacity + CAPACITY_MIN + more;
	char *data = lua_newuserdata(buffer->lua, capacity);

	if (buffer->size > 0)
		memcpy(data, buffer->data, buffer->size);
	lua_replace(buffer->lua, buffer->position);
	buffer->data = data;
	buffer->capacity = capacity;
}

void
lua_buffer_append(struct lua_buffer *buffer, const void *bytes, size_t size)
{
	if (size == 0)
		return;
	if (size > buffer->capacity - buffer->size)
		grow(buffer, size);
	memcpy(buffer->data + buffer->size, bytes, size);
	buffer->size += size;
}

void
lua_buffer_push(const struct lua_buffer *buffer)
{
	lua_pushlstring(
	    buffer->lua, buffer->size > 0 ? buffer->data : "", buffer->size);
}
