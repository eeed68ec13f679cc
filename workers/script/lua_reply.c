#include "workers/script/lua_reply.h"

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/protocols/resp/resp_reply.h"
#include "common/protocols/resp/resp_writer.h"

/* Positions of the stack that one value takes on the way. */
#define STACK_POSITIONS 6

/* The maximum nesting depth of the tables that a script returns. */
#define DEPTH_MAX 1000

/* From a reply */

static void
push_bytes(lua_State *lua, struct slice bytes)
{
	lua_pushlstring(lua, (const char *)bytes.data, bytes.size);
}

/* A table with one field, whose value is the line. */
static void
push_field(lua_State *lua, const char *name, struct slice line)
{
	lua_createtable(lua, 0, 1);
	push_bytes(lua, line);
	lua_setfield(lua, -2, name);
}

static void push_next(lua_State *lua, struct slice *reply);

static void
push_array(lua_State *lua, struct slice *reply, int64_t count)
{
	lua_createtable(lua, (int)count, 0);
	for (int i = 1; i <= count; i++) {
		push_next(lua, reply);
		lua_rawseti(lua, -2, i);
	}
}

/* {map = {...}}, or {set = {item = true ...}}. */
static void
push_keyed(lua_State *lua, struct slice *reply, int64_t count, bool is_map)
{
	lua_createtable(lua, 0, 1);
	lua_createtable(lua, 0, (int)count);
	for (int64_t i = 0; i < count; i++) {
		push_next(lua, reply);
		if (is_map)
			push_next(lua, reply);
		else
			lua_pushboolean(lua, 1);
		lua_rawset(lua, -3);
	}
	lua_setfield(lua, -2, is_map ? "map" : "set");
}

static void
push_verbatim(lua_State *lua, struct slice bytes)
{
	lua_createtable(lua, 0, 1);
	lua_createtable(lua, 0, 2);
	push_bytes(lua, slice_of(bytes.data, 3));
	lua_setfield(lua, -2, "format");
	push_bytes(lua, slice_of(bytes.data + 4, bytes.size - 4));
	lua_setfield(lua, -2, "string");
	lua_setfield(lua, -2, "verbatim_string");
}

/* {double = 1.5}; the line ends with CR, where strtod() stops. */
static void
push_double(lua_State *lua, struct slice line)
{
	lua_createtable(lua, 0, 1);
	lua_pushnumber(lua, strtod((const char *)line.data, NULL));
	lua_setfield(lua, -2, "double");
}

static void
push_next(lua_State *lua, struct slice *reply)
{
	struct resp_token token;

	CHECK(resp_reply_next(reply, &token) == RESP_READ_OK);
	luaL_checkstack(lua, STACK_POSITIONS, "a reply");
	switch (token.type) {
	case '+':
		push_field(lua, "ok", token.text);
		break;
	case '-':
		push_field(lua, "err", token.text);
		break;
	case ':':
		lua_pushnumber(lua, (lua_Number)token.number);
		break;
	case '$':
	case '*':
		if (token.number < 0)
			lua_pushboolean(lua, 0);
		else if (token.type == '$')
			push_bytes(lua, token.text);
		else
			push_array(lua, reply, token.number);
		break;
	case '=':
		push_verbatim(lua, token.text);
		break;
	case '%':
	case '~':
		push_keyed(lua, reply, token.number, token.type == '%');
		break;
	case ',':
		push_double(lua, token.text);
		break;
	case '_':
		lua_pushnil(lua);
		break;
	default:
		luaL_error(lua,
		    "a reply of type '%c' cannot be converted to a Lua value",
		    token.type);
	}
}

void
lua_reply_push(lua_State *lua, struct slice reply)
{
	push_next(lua, &reply);
}

void
lua_reply_push_error(lua_State *lua, const char *text)
{
	push_field(lua, "err", slice_of_string(text));
}

/* To a reply */

static void take_value(lua_State *lua, const struct lua_reply_form *form,
    unsigned depth, struct buffer *out);

/* As the processors do it for which Redis is built most often. */
static int64_t
integer_of(lua_Number number)
{
	return number >= -0x1p63 && number < 0x1p63 ? (int64_t)number
						    : INT64_MIN;
}

/* Pushes the field if it is of that type; else nothing. */
static bool
push_typed(lua_State *lua, const char *name, int type)
{
	lua_pushstring(lua, name);
	lua_rawget(lua, -2);
	if (lua_type(lua, -1) == type)
		return true;
	lua_pop(lua, 1);
	return false;
}

struct slice
lua_reply_string(lua_State *lua, int index)
{
	size_t size = 0;
	const char *bytes = lua_tolstring(lua, index, &size);

	return slice_of(bytes, size);
}

/* Pairs, or the keys alone, of the table on top. */
static void
take_keyed(lua_State *lua, const struct lua_reply_form *form, bool is_map,
    unsigned depth, struct buffer *out)
{
	size_t count = 0;

	for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1))
		count++;
	if (is_map)
		resp_write_map(out, form->is_resp3 ? 3 : 2, count);
	else
		resp_write_set(out, form->is_resp3 ? 3 : 2, count);
	for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
		lua_pushvalue(lua, -2);
		take_value(lua, form, depth, out);
		if (is_map)
			take_value(lua, form, depth, out);
		else
			lua_pop(lua, 1);
	}
}

static void
take_verbatim(
    lua_State *lua, const struct lua_reply_form *form, struct buffer *out)
{
	struct slice text = SLICE_EMPTY;
	char format[4] = "txt";

	if (push_typed(lua, "format", LUA_TSTRING)) {
		snprintf(format, sizeof(format), "%s", lua_tostring(lua, -1));
		lua_pop(lua, 1);
	}
	if (push_typed(lua, "string", LUA_TSTRING)) {
		text = lua_reply_string(lua, -1);
		lua_pop(lua, 1); /* the table still has it */
	}
	if (!form->is_resp3) {
		resp_write_bulk(out, text);
		return;
	}
	buffer_printf(out, "=%zu\r\n%-3s:", text.size + 4, format);
	buffer_append_slice(out, text);
	buffer_append(out, "\r\n", 2);
}

/* Items up to the first that is nil. */
static void
take_array(lua_State *lua, const struct lua_reply_form *form, unsigned depth,
    struct buffer *out)
{
	int count = 0;

	for (lua_rawgeti(lua, -1, 1); !lua_isnil(lua, -1);
	     lua_rawgeti(lua, -1, count + 1)) {
		lua_pop(lua, 1);
		count++;
	}
	lua_pop(lua, 1);
	resp_write_array(out, (size_t)count);
	for (int i = 1; i <= count; i++) {
		lua_rawgeti(lua, -1, i);
		take_value(lua, form, depth, out);
	}
}

/* A line end would begin another reply. */
static void
write_line(char kind, struct slice text, struct buffer *out)
{
	buffer_append_byte(out, (uint8_t)kind);
	for (size_t i = 0; i < text.size; i++)
		buffer_append_byte(out,
		    text.data[i] == '\r' || text.data[i] == '\n'
			? ' '
			: text.data[i]);
	buffer_append(out, "\r\n", 2);
}

/* The table on top, by the field that says what it is. */
static void
take_table(lua_State *lua, const struct lua_reply_form *form, unsigned depth,
    struct buffer *out)
{
	if (push_typed(lua, "err", LUA_TSTRING)) {
		write_line('-', lua_reply_string(lua, -1), out);
	} else if (push_typed(lua, "ok", LUA_TSTRING)) {
		write_line('+', lua_reply_string(lua, -1), out);
	} else if (push_typed(lua, "double", LUA_TNUMBER)) {
		resp_write_double(
		    out, form->is_resp3 ? 3 : 2, lua_tonumber(lua, -1));
	} else if (push_typed(lua, "map", LUA_TTABLE)) {
		take_keyed(lua, form, true, depth, out);
	} else if (push_typed(lua, "set", LUA_TTABLE)) {
		take_keyed(lua, form, false, depth, out);
	} else if (push_typed(lua, "big_number", LUA_TSTRING)) {
		if (form->is_resp3)
			write_line('(', lua_reply_string(lua, -1), out);
		else
			resp_write_bulk(out, lua_reply_string(lua, -1));
	} else if (push_typed(lua, "verbatim_string", LUA_TTABLE)) {
		take_verbatim(lua, form, out);
	} else {
		take_array(lua, form, depth, out);
		return;
	}
	lua_pop(lua, 1);
}

/* Only a script that asked for RESP3 means what it returns. */
static void
write_boolean(bool value, const struct lua_reply_form *form, struct buffer *out)
{
	if (form->has_booleans && form->is_resp3)
		buffer_printf(out, "#%c\r\n", value ? 't' : 'f');
	else if (value || form->has_booleans)
		resp_write_integer(out, value);
	else
		resp_write_null(out, form->is_resp3 ? 3 : 2);
}

/* One string may occur any number of times in the tables of a reply. */
static void
check_size(
    lua_State *lua, const struct lua_reply_form *form, const struct buffer *out)
{
	if (buffer_size(out) > form->end_max)
		luaL_error(lua,
		    "the reply is too large: a script returns at most 64 MiB");
}

/* Pops the value. */
static void
take_value(lua_State *lua, const struct lua_reply_form *form, unsigned depth,
    struct buffer *out)
{
	if (depth == DEPTH_MAX || !lua_checkstack(lua, STACK_POSITIONS))
		luaL_error(lua, "reached lua stack limit");
	switch (lua_type(lua, -1)) {
	case LUA_TSTRING:
		resp_write_bulk(out, lua_reply_string(lua, -1));
		break;
	case LUA_TBOOLEAN:
		write_boolean(lua_toboolean(lua, -1), form, out);
		break;
	case LUA_TNUMBER:
		resp_write_integer(out, integer_of(lua_tonumber(lua, -1)));
		break;
	case LUA_TTABLE:
		take_table(lua, form, depth + 1, out);
		break;
	default:
		resp_write_null(out, form->is_resp3 ? 3 : 2);
	}
	check_size(lua, form, out);
	lua_pop(lua, 1);
}

void
lua_reply_take(
    lua_State *lua, const struct lua_reply_form *form, struct buffer *out)
{
	take_value(lua, form, 0, out);
}
