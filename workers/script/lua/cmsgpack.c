/*
 * cmsgpack: MessagePack from and to Lua's values, without its binary and
 * extension types.
 */
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>
#include <stdint.h>

#include "workers/script/lua/library.h"
#include "workers/script/lua/lua_buffer.h"

/* Tables that are nested deeper are packed as nil. */
#define PACK_DEPTH_MAX 16

/* The first byte of a value; for those up to _MAX, it has the size in it. */
enum {
	FIX_NUMBER_MAX = 0x7f,
	FIX_MAP = 0x80,
	FIX_ARRAY = 0x90,
	FIX_STRING = 0xa0,
	NIL = 0xc0,
	FALSE = 0xc2,
	TRUE = 0xc3,
	FLOAT = 0xca,
	DOUBLE = 0xcb,
	UNSIGNED_8 = 0xcc, /* each is followed by those of 16, 32 and 64 bits */
	SIGNED_8 = 0xd0,
	SIGNED_64 = 0xd3,
	STRING_8 = 0xd9,
	STRING_16 = 0xda,
	STRING_32 = 0xdb,
	ARRAY_16 = 0xdc,
	ARRAY_32 = 0xdd,
	MAP_16 = 0xde,
	MAP_32 = 0xdf,
	FIX_NEGATIVE = 0xe0,
};

static void pack_value(lua_State *lua, struct lua_buffer *out, int depth);

/* `type`, and the low `size` bytes of `number`, the highest first. */
static void
append(struct lua_buffer *out, uint8_t type, uint64_t number, int size)
{
	uint8_t bytes[9] = {type};

	for (int i = size; i > 0; i--) {
		bytes[i] = (uint8_t)number;
		number >>= 8;
	}
	lua_buffer_append(out, bytes, (size_t)size + 1);
}

/* In 1, 2, 4 or 8 bytes, which have types one after the other. */
static void
pack_integer(struct lua_buffer *out, int64_t number)
{
	uint64_t range = (uint64_t)number;
	int type = UNSIGNED_8;
	int more;

	if (number >= -32 && number <= FIX_NUMBER_MAX) {
		append(out, (uint8_t)number, 0, 0);
		return;
	}
	if (number < 0) {
		range = 2 * ~range;
		type = SIGNED_8;
	}
	more =
	    (range > UINT8_MAX) + (range > UINT16_MAX) + (range > UINT32_MAX);
	append(out, (uint8_t)(type + more), (uint64_t)number, 1 << more);
}

/* In the shortest form that has the same value. */
static void
pack_number(struct lua_buffer *out, double number)
{
	bool is_narrow = (double)(float)number == number;

	if (number >= -0x1p63 && number < 0x1p63 &&
	    (double)(int64_t)number == number) {
		pack_integer(out, (int64_t)number);
	} else {
		append(out, is_narrow ? FLOAT : DOUBLE,
		    bits_of_number(number, is_narrow), is_narrow ? 4 : 8);
	}
}

static void
pack_string(lua_State *lua, struct lua_buffer *out)
{
	size_t size;
	const char *string = lua_tolstring(lua, -1, &size);

	if (size < 32)
		append(out, (uint8_t)(FIX_STRING | size), 0, 0);
	else if (size <= UINT8_MAX)
		append(out, STRING_8, size, 1);
	else if (size <= UINT16_MAX)
		append(out, STRING_16, size, 2);
	else
		append(out, STRING_32, size, 4);
	lua_buffer_append(out, string, size);
}

/* Whether the keys of the table on top are 1 to their number, `*count`. */
static bool
is_array(lua_State *lua, size_t *count)
{
	bool positions = true;
	double last = 0;

	*count = 0;
	lua_pushnil(lua);
	while (lua_next(lua, -2) != 0) {
		double key = lua_type(lua, -2) == LUA_TNUMBER
		    ? lua_tonumber(lua, -2)
		    : 0;

		positions = positions && key >= 1 && key <= UINT32_MAX &&
		    (double)(uint32_t)key == key;
		last = key > last ? key : last;
		++*count;
		lua_pop(lua, 1);
	}
	return positions && last == (double)*count;
}

static void
pack_table(lua_State *lua, struct lua_buffer *out, int depth)
{
	size_t count;
	bool array = is_array(lua, &count);

	if (count < 16)
		append(out, (uint8_t)((array ? FIX_ARRAY : FIX_MAP) | count), 0,
		    0);
	else if (count <= UINT16_MAX)
		append(out, array ? ARRAY_16 : MAP_16, count, 2);
	else
		append(out, array ? ARRAY_32 : MAP_32, count, 4);
	if (array) {
		for (size_t i = 1; i <= count; i++) {
			lua_rawgeti(lua, -1, (int)i);
			pack_value(lua, out, depth + 1);
			lua_pop(lua, 1);
		}
		return;
	}
	lua_pushnil(lua);
	while (lua_next(lua, -2) != 0) {
		lua_pushvalue(lua, -2);
		pack_value(lua, out, depth + 1);
		lua_pop(lua, 1);
		pack_value(lua, out, depth + 1);
		lua_pop(lua, 1);
	}
}

/* The value on top of the stack, which stays there. */
static void
pack_value(lua_State *lua, struct lua_buffer *out, int depth)
{
	int type = lua_type(lua, -1);

	if (type == LUA_TSTRING)
		pack_string(lua, out);
	else if (type == LUA_TNUMBER)
		pack_number(out, lua_tonumber(lua, -1));
	else if (type == LUA_TBOOLEAN)
		append(out, lua_toboolean(lua, -1) ? TRUE : FALSE, 0, 0);
	else if (type == LUA_TTABLE && depth < PACK_DEPTH_MAX)
		pack_table(lua, out, depth);
	else
		append(out, NIL, 0, 0);
}

static int
cmsgpack_pack(lua_State *lua)
{
	int count = lua_gettop(lua);
	struct lua_buffer out;

	luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
	/* In each table a key, its value and the key once more are pushed. */
	luaL_argcheck(lua,
	    lua_checkstack(lua, count + 3 * (PACK_DEPTH_MAX + 1)), 0,
	    "Too many arguments for MessagePack pack.");
	lua_buffer_init(&out, lua);
	for (int i = 1; i <= count; i++) {
		lua_pushvalue(lua, i);
		pack_value(lua, &out, 0);
		lua_pop(lua, 1);
	}
	lua_buffer_push(&out);
	return 1;
}

struct input {
	lua_State *lua;
	const uint8_t *data;
	size_t size;
};

static void unpack_value(struct input *input);

static const uint8_t *
take(struct input *input, size_t size)
{
	const uint8_t *data = input->data;

	if (size > input->size)
		luaL_error(input->lua, "Missing bytes in input.");
	input->data += size;
	input->size -= size;
	return data;
}

static uint64_t
take_number(struct input *input, size_t size)
{
	const uint8_t *bytes = take(input, size);
	uint64_t number = 0;

	for (size_t i = 0; i < size; i++)
		number = number << 8 | bytes[i];
	return number;
}

static void
unpack_string(struct input *input, uint64_t size)
{
	const char *string = (const char *)take(input, size);

	lua_pushlstring(input->lua, string, size);
}

/* An array, whose keys are not there. */
static void
unpack_table(struct input *input, uint64_t count, bool is_map)
{
	lua_newtable(input->lua);
	/* How much of the stack is in use when it overflows, is as in Redis. */
	if (!is_map)
		luaL_checkstack(
		    input->lua, 1, "in function mp_decode_to_lua_array");
	for (uint64_t i = 1; i <= count; i++) {
		if (is_map)
			unpack_value(input);
		else
			lua_pushnumber(input->lua, (double)i);
		unpack_value(input);
		lua_rawset(input->lua, -3);
	}
}

/* The number of that type; those of 64 bits are signed, either of them. */
static double
take_typed(struct input *input, uint8_t type)
{
	size_t size = type == FLOAT ? 4 : type == DOUBLE ? 8 : 1u << (type & 3);
	uint64_t bits = take_number(input, size);
	size_t unused = 64 - 8 * size;

	if (type <= DOUBLE)
		return number_of_bits(bits, type == FLOAT);
	if (type < SIGNED_8)
		return (double)(int64_t)bits;
	return (double)((int64_t)(bits << unused) >> unused);
}

static void
unpack_long(struct input *input, uint8_t type)
{
	switch (type) {
	case NIL:
		lua_pushnil(input->lua);
		break;
	case FALSE:
	case TRUE:
		lua_pushboolean(input->lua, type == TRUE);
		break;
	case STRING_8:
	case STRING_16:
	case STRING_32:
		unpack_string(
		    input, take_number(input, (size_t)1 << (type - STRING_8)));
		break;
	case ARRAY_16:
	case ARRAY_32:
	case MAP_16:
	case MAP_32:
		unpack_table(input, take_number(input, (type & 1) == 0 ? 2 : 4),
		    type >= MAP_16);
		break;
	default:
		if (type < FLOAT || type > SIGNED_64)
			luaL_error(input->lua, "Bad data format in input.");
		lua_pushnumber(input->lua, take_typed(input, type));
	}
}

/* Pushes the next value. */
static void
unpack_value(struct input *input)
{
	uint8_t type = *take(input, 1);

	luaL_checkstack(input->lua, 1,
	    "too many return values at once; use unpack_one or unpack_limit "
	    "instead.");
	if (type <= FIX_NUMBER_MAX || type >= FIX_NEGATIVE)
		lua_pushnumber(input->lua, (int8_t)type);
	else if (type < FIX_ARRAY)
		unpack_table(input, type & 15, true);
	else if (type < FIX_STRING)
		unpack_table(input, type & 15, false);
	else if (type < NIL)
		unpack_string(input, type & 31);
	else
		unpack_long(input, type);
}

/* Pushes up to `limit` values from `offset` on; returns how many. */
static int
unpack(
    lua_State *lua, struct input *input, lua_Integer limit, lua_Integer offset)
{
	int count = 0;

	*input = (struct input){.lua = lua};
	input->data = (const uint8_t *)luaL_checklstring(lua, 1, &input->size);
	if (offset < 0 || limit < 0)
		luaL_error(lua,
		    "Invalid request to unpack with offset of %d and limit of "
		    "%d.",
		    (int)offset, (int)input->size);
	if ((size_t)offset > input->size)
		luaL_error(lua, "Start offset %d greater than input length %d.",
		    (int)offset, (int)input->size);
	take(input, (size_t)offset);
	for (; input->size > 0 && count < limit; count++)
		unpack_value(input);
	return count;
}

static int
cmsgpack_unpack(lua_State *lua)
{
	struct input input;

	return unpack(lua, &input, INT32_MAX, 0);
}

/* Returns where the rest begins, or -1 at the end, and then the values. */
static int
unpack_some(lua_State *lua, lua_Integer limit, lua_Integer offset)
{
	struct input input;
	int count;

	if (limit == 0 && offset == 0)
		return cmsgpack_unpack(lua);
	count = unpack(lua, &input, limit, offset);
	luaL_checkstack(lua, 1, "in function mp_unpack_full");
	lua_pushinteger(lua,
	    input.size == 0 ? -1
			    : (lua_Integer)(lua_objlen(lua, 1) - input.size));
	lua_insert(lua, -count - 1);
	return count + 1;
}

static int
cmsgpack_unpack_one(lua_State *lua)
{
	return unpack_some(lua, 1, luaL_optinteger(lua, 2, 0));
}

static int
cmsgpack_unpack_limit(lua_State *lua)
{
	lua_Integer limit = luaL_checkinteger(lua, 2);

	return unpack_some(lua, limit, luaL_optinteger(lua, 3, 0));
}

void
library_open_cmsgpack(lua_State *lua)
{
	static const struct luaL_Reg functions[] = {
	    {"pack", cmsgpack_pack},
	    {"unpack", cmsgpack_unpack},
	    {"unpack_limit", cmsgpack_unpack_limit},
	    {"unpack_one", cmsgpack_unpack_one},
	    {NULL, NULL},
	};

	luaL_register(lua, "cmsgpack", functions);
	lua_pushliteral(lua, "cmsgpack");
	lua_setfield(lua, -2, "_NAME");
	lua_pushliteral(lua, "lua-cmsgpack 0.4.0");
	lua_setfield(lua, -2, "_VERSION");
	lua_pushliteral(lua, "MessagePack C implementation for Lua");
	lua_setfield(lua, -2, "_DESCRIPTION");
	lua_pop(lua, 1);
}
