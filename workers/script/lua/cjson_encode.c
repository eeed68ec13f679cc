#include <limits.h>
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "common/codec/decimal.h"
#include "workers/script/lua/cjson.h"
#include "workers/script/lua/lua_buffer.h"

struct encoder {
	lua_State *lua;
	const struct cjson_settings *settings;
	struct lua_buffer text;
	int depth;
};

static void encode_value(struct encoder *encoder);

static void
append(struct encoder *encoder, const char *text)
{
	lua_buffer_append(&encoder->text, text, strlen(text));
}

static void
refuse(lua_State *lua, int type, const char *reason)
{
	luaL_error(
	    lua, "Cannot serialise %s: %s", lua_typename(lua, type), reason);
}

static void
encode_number(struct encoder *encoder, double number)
{
	int invalid = encoder->settings->encode_invalid;
	char text[32];

	if (!isfinite(number) && invalid == CJSON_OFF)
		refuse(encoder->lua, LUA_TNUMBER, "must not be NaN or Inf");
	if (!isfinite(number) && invalid == CJSON_NULL) {
		append(encoder, "null");
		return;
	}
	/* Fast path: gives the same text when all digits fit. */
	if (encoder->settings->precision == 14 && fabs(number) < 1e14 &&
	    number != 0 && (double)(int64_t)number == number) {
		lua_buffer_append(&encoder->text, text,
		    decimal_format((int64_t)number, text));
		return;
	}
	/* JSON has no sign for NaN. */
	snprintf(text, sizeof(text), "%.*g", encoder->settings->precision,
	    isnan(number) ? (double)NAN : number);
	append(encoder, text);
}

static bool
is_plain(char c)
{
	return (unsigned char)c >= ' ' && c != 127 && c != '"' && c != '\\' &&
	    c != '/';
}

static void
encode_character(struct encoder *encoder, char c)
{
	static const char letters[][2] = {
	    "\bb", "\tt", "\nn", "\ff", "\rr", "\"\"", "\\\\", "//"};
	char text[8];

	snprintf(text, sizeof(text), "\\u%04x", (unsigned char)c);
	for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++)
		if (letters[i][0] == c)
			snprintf(text, sizeof(text), "\\%c", letters[i][1]);
	append(encoder, text);
}

/* The string at `index` of the stack. */
static void
encode_string(struct encoder *encoder, int index)
{
	size_t size;
	const char *string = lua_tolstring(encoder->lua, index, &size);
	size_t done = 0;

	append(encoder, "\"");
	for (size_t i = 0; i < size; i++)
		if (!is_plain(string[i])) {
			lua_buffer_append(
			    &encoder->text, string + done, i - done);
			encode_character(encoder, string[i]);
			done = i + 1;
		}
	lua_buffer_append(&encoder->text, string + done, size - done);
	append(encoder, "\"");
}

/*
 * The last index of the table on top of the stack if it is to be an array, or
 * 0: it has other keys, or none, or too few for that index.
 */
static int
array_length(struct encoder *encoder)
{
	const struct cjson_settings *settings = encoder->settings;
	lua_State *lua = encoder->lua;
	double count = 0;
	double last = 0;

	lua_pushnil(lua);
	while (lua_next(lua, -2) != 0) {
		double index = lua_type(lua, -2) == LUA_TNUMBER
		    ? lua_tonumber(lua, -2)
		    : 0;

		lua_pop(lua, 1);
		if (!(index >= 1 && index <= INT_MAX) ||
		    (double)(int)index != index) {
			lua_pop(lua, 1);
			return 0;
		}
		last = index > last ? index : last;
		count++;
	}
	if (settings->sparse_ratio == 0 ||
	    last <= count * settings->sparse_ratio ||
	    last <= settings->sparse_safe)
		return (int)last;
	if (settings->sparse_convert == CJSON_OFF)
		refuse(lua, LUA_TTABLE, "excessively sparse array");
	return 0;
}

static void
encode_array(struct encoder *encoder, int length)
{
	append(encoder, "[");
	for (int i = 0; i < length; i++) {
		if (i > 0)
			append(encoder, ",");
		lua_rawgeti(encoder->lua, -1, i + 1);
		encode_value(encoder);
		lua_pop(encoder->lua, 1);
	}
	append(encoder, "]");
}

static void
encode_key(struct encoder *encoder)
{
	int type = lua_type(encoder->lua, -2);

	if (type == LUA_TSTRING) {
		encode_string(encoder, -2);
	} else if (type == LUA_TNUMBER) {
		append(encoder, "\"");
		encode_number(encoder, lua_tonumber(encoder->lua, -2));
		append(encoder, "\"");
	} else {
		refuse(
		    encoder->lua, type, "table key must be a number or string");
	}
	append(encoder, ":");
}

static void
encode_object(struct encoder *encoder)
{
	const char *separator = "";

	append(encoder, "{");
	lua_pushnil(encoder->lua);
	while (lua_next(encoder->lua, -2) != 0) {
		append(encoder, separator);
		separator = ",";
		encode_key(encoder);
		encode_value(encoder);
		lua_pop(encoder->lua, 1);
	}
	append(encoder, "}");
}

static void
encode_table(struct encoder *encoder)
{
	int length;

	encoder->depth++;
	/* A key, its value, and one for the buffer. */
	if (encoder->depth > encoder->settings->encode_depth_max ||
	    !lua_checkstack(encoder->lua, 3))
		luaL_error(encoder->lua,
		    "Cannot serialise, excessive nesting (%d)", encoder->depth);
	length = array_length(encoder);
	if (length > 0)
		encode_array(encoder, length);
	else
		encode_object(encoder);
	encoder->depth--;
}

/* The value on top of the stack, which stays there. */
static void
encode_value(struct encoder *encoder)
{
	lua_State *lua = encoder->lua;
	int type = lua_type(lua, -1);

	if (type == LUA_TSTRING)
		encode_string(encoder, -1);
	else if (type == LUA_TNUMBER)
		encode_number(encoder, lua_tonumber(lua, -1));
	else if (type == LUA_TBOOLEAN)
		append(encoder, lua_toboolean(lua, -1) ? "true" : "false");
	else if (type == LUA_TTABLE)
		encode_table(encoder);
	else if (type == LUA_TNIL ||
	    (type == LUA_TLIGHTUSERDATA && lua_touserdata(lua, -1) == NULL))
		append(encoder, "null");
	else
		refuse(lua, type, "type not supported");
}

int
cjson_encode(lua_State *lua)
{
	struct encoder encoder = {
	    .lua = lua, .settings = lua_touserdata(lua, lua_upvalueindex(1))};

	luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
	lua_buffer_init(&encoder.text, lua);
	lua_pushvalue(lua, 1);
	encode_value(&encoder);
	lua_buffer_push(&encoder.text);
	return 1;
}
