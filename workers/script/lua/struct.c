/*
 * struct: packs and unpacks values in C layout, by a format string:
 *
 *   b h i l        signed integers of 1, 2, 4 and 8 bytes; B H I L unsigned
 *   i1 .. i32      an integer of that many bytes; T is a size, of 8
 *   f d            float, double
 *   s              a string and its zero byte
 *   c1 ..          that many bytes of a string; c0 all, or as many as the
 *                  previous value says
 *   x              a byte of padding
 *   < >            little endian (which is the default), big endian
 *   !1 ..          align values to their sizes, or to this power of 2 if
 *                  they are larger; 8 if there is none
 *
 * Numbers that do not fit, and integers of more than 8 bytes, come out as in
 * Redis on x86-64.
 */
#include <ctype.h>
#include <limits.h>
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/codec/real.h"
#include "workers/script/lua/library.h"

#define ALIGNMENT_DEFAULT 8
#define INTEGER_BYTES_MAX 32

struct format {
	lua_State *lua;
	const char *next;
	char letter; /* the current one */
	size_t size; /* of its value; 0 if it depends on the value */
	size_t align; /* the largest alignment */
	bool big_endian;
};

static struct format
format_open(lua_State *lua)
{
	return (struct format){
	    .lua = lua, .next = luaL_checkstring(lua, 1), .align = 1};
}

/* The number that is next, or `missing`. */
static int
take_number(struct format *format, int missing)
{
	int64_t number = 0;

	if (*format->next < '0' || *format->next > '9')
		return missing;
	while (*format->next >= '0' && *format->next <= '9') {
		number = number * 10 + (*format->next++ - '0');
		if (number > INT_MAX)
			luaL_error(format->lua, "integral size overflow");
	}
	return (int)number;
}

static bool
is_integer(char letter)
{
	return strchr("bBhHiIlLT", letter) != NULL;
}

static size_t
value_size(struct format *format)
{
	static const char letters[] = "bBxhHflLTd";
	static const uint8_t sizes[] = {1, 1, 1, 2, 2, 4, 8, 8, 8, 8};
	const char *known = strchr(letters, format->letter);
	int size;

	if (known != NULL)
		return sizes[known - letters];
	if (format->letter == 'c')
		return (size_t)take_number(format, 1);
	if (!is_integer(format->letter))
		return 0;
	size = take_number(format, 4);
	if (size > INTEGER_BYTES_MAX)
		luaL_error(format->lua,
		    "integral size %d is larger than limit of %d", size,
		    INTEGER_BYTES_MAX);
	return (size_t)size;
}

/*
 * Advances to the next letter, and aligns `*position` for its value. Returns
 * false at the end.
 */
static bool
format_next(struct format *format, size_t *position)
{
	size_t align;

	if (*format->next == '\0')
		return false;
	format->letter = *format->next++;
	format->size = value_size(format);
	align = format->size < format->align ? format->size : format->align;
	if (align > 0 && format->letter != 'c')
		*position += (align - (*position & (align - 1))) & (align - 1);
	return true;
}

/* Does what a letter says that has no value. */
static void
format_control(struct format *format)
{
	int align;

	switch (format->letter) {
	case ' ':
	case 'x':
		return;
	case '<':
	case '>':
		format->big_endian = format->letter == '>';
		return;
	case '!':
		align = take_number(format, ALIGNMENT_DEFAULT);
		if (align == 0 || (align & (align - 1)) != 0)
			luaL_error(format->lua,
			    "alignment %d is not a power of 2", align);
		format->align = (size_t)align;
		return;
	default:
		lua_pushfstring(
		    format->lua, "invalid format option '%c'", format->letter);
		luaL_argerror(format->lua, 1, lua_tostring(format->lua, -1));
	}
}

static void
pack_integer(const struct format *format, luaL_Buffer *out, uint64_t number)
{
	char bytes[INTEGER_BYTES_MAX];

	for (size_t i = 0; i < format->size; i++) {
		bytes[format->big_endian ? format->size - 1 - i : i] =
		    (char)number;
		number >>= 8;
	}
	luaL_addlstring(out, bytes, format->size);
}

static void
pack_string(struct format *format, luaL_Buffer *out, int index)
{
	size_t size;
	const char *string = luaL_checklstring(format->lua, index, &size);

	/* Redis's error names the next argument. */
	luaL_argcheck(
	    format->lua, size >= format->size, index + 1, "string too short");
	if (format->size == 0)
		format->size = size;
	luaL_addlstring(out, string, format->size);
	if (format->letter == 's')
		luaL_addchar(out, '\0');
}

/* Appends the argument at `index`, or does what the letter says without one. */
static bool
pack_one(struct format *format, luaL_Buffer *out, int index)
{
	if (is_integer(format->letter)) {
		pack_integer(format, out,
		    real_to_u64(luaL_checknumber(format->lua, index)));
		return true;
	}
	switch (format->letter) {
	case 'f':
	case 'd':
		pack_integer(format, out,
		    bits_of_number(luaL_checknumber(format->lua, index),
			format->letter == 'f'));
		return true;
	case 'c':
	case 's':
		pack_string(format, out, index);
		return true;
	case 'x':
		luaL_addchar(out, '\0');
		return false;
	default:
		format_control(format);
		return false;
	}
}

static int
struct_pack(lua_State *lua)
{
	struct format format = format_open(lua);
	size_t position = 0;
	size_t filled = 0;
	int index = 2;
	luaL_Buffer out;

	/*
	 * Makes a missing argument read as nil, not as a piece of the buffer.
	 */
	lua_pushnil(lua);
	luaL_buffinit(lua, &out);
	while (format_next(&format, &position)) {
		for (; filled < position; filled++)
			luaL_addchar(&out, '\0');
		if (pack_one(&format, &out, index))
			index++;
		position += format.size + (format.letter == 's');
		filled = position;
	}
	luaL_pushresult(&out);
	return 1;
}

static int
struct_size(lua_State *lua)
{
	struct format format = format_open(lua);
	size_t size = 0;

	while (format_next(&format, &size)) {
		char letter = format.letter;

		luaL_argcheck(
		    lua, letter != 's', 1, "option 's' has no fixed size");
		luaL_argcheck(lua, letter != 'c' || format.size > 0, 1,
		    "option 'c0' has no fixed size");
		if (!isalnum((unsigned char)letter))
			format_control(&format);
		size += format.size;
	}
	lua_pushinteger(lua, (lua_Integer)size);
	return 1;
}

/* The data being unpacked, and the position in it. */
struct input {
	const char *data;
	size_t size;
	size_t position;
	int count; /* of values on the stack */
};

static void
check_room(lua_State *lua, const struct input *input, size_t size)
{
	luaL_argcheck(lua,
	    size <= input->size && input->position <= input->size - size, 2,
	    "data string too short");
}

/* Determines a size that the format does not specify. */
static void
find_size(struct format *format, struct input *input)
{
	const char *from = input->data + input->position;
	lua_State *lua = format->lua;

	if (format->letter == 's') {
		const char *end =
		    memchr(from, '\0', input->size - input->position);

		if (end == NULL)
			luaL_error(lua, "unfinished string in data");
		else
			format->size = (size_t)(end - from);
	} else if (format->letter == 'c' && format->size == 0) {
		if (input->count == 0 || !lua_isnumber(lua, -1))
			luaL_error(lua, "format 'c0' needs a previous size");
		format->size = real_to_u64(lua_tonumber(lua, -1));
		lua_pop(lua, 1);
		input->count--;
		check_room(lua, input, format->size);
	}
}

static uint64_t
unpack_bits(const struct format *format, const char *bytes)
{
	uint64_t number = 0;

	for (size_t i = 0; i < format->size; i++)
		number = number << 8 |
		    (uint8_t)
			bytes[format->big_endian ? i : format->size - 1 - i];
	return number;
}

static double
unpack_number(const struct format *format, const char *bytes)
{
	uint64_t bits = unpack_bits(format, bytes);
	uint64_t sign = UINT64_MAX << ((format->size * 8 - 1) & 63);

	if (!is_integer(format->letter))
		return number_of_bits(bits, format->letter == 'f');
	if (isupper((unsigned char)format->letter))
		return (double)bits;
	return (double)(int64_t)((bits & sign) != 0 ? bits | sign : bits);
}

/* Pushes the current value, or applies a letter that has no value. */
static void
unpack_one(struct format *format, struct input *input)
{
	const char *from = input->data + input->position;

	if (strchr("cs", format->letter) != NULL)
		lua_pushlstring(format->lua, from, format->size);
	else if (is_integer(format->letter) ||
	    strchr("fd", format->letter) != NULL)
		lua_pushnumber(format->lua, unpack_number(format, from));
	else {
		format_control(format);
		return;
	}
	input->count++;
}

static int
struct_unpack(lua_State *lua)
{
	struct format format = format_open(lua);
	struct input input = {0};

	input.data = luaL_checklstring(lua, 2, &input.size);
	input.position = (size_t)luaL_optinteger(lua, 3, 1);
	luaL_argcheck(
	    lua, input.position > 0, 3, "offset must be 1 or greater");
	input.position--;
	lua_settop(lua, 2);
	while (format_next(&format, &input.position)) {
		check_room(lua, &input, format.size);
		luaL_checkstack(lua, 2, "too many results");
		find_size(&format, &input);
		unpack_one(&format, &input);
		input.position += format.size + (format.letter == 's');
	}
	lua_pushinteger(lua, (lua_Integer)input.position + 1);
	return input.count + 1;
}

void
library_open_struct(lua_State *lua)
{
	static const struct luaL_Reg functions[] = {
	    {"pack", struct_pack},
	    {"size", struct_size},
	    {"unpack", struct_unpack},
	    {NULL, NULL},
	};

	luaL_register(lua, "struct", functions);
	lua_pop(lua, 1);
}
