#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/codec/hex.h"
#include "common/codec/utf8.h"
#include "workers/script/lua/cjson.h"
#include "workers/script/lua/lua_buffer.h"

#define TOKENS(X)      \
	X(T_OBJ_BEGIN) \
	X(T_OBJ_END)   \
	X(T_ARR_BEGIN) \
	X(T_ARR_END)   \
	X(T_STRING)    \
	X(T_NUMBER)    \
	X(T_BOOLEAN)   \
	X(T_NULL)      \
	X(T_COLON)     \
	X(T_COMMA)     \
	X(T_END)       \
	X(T_ERROR)

#define TOKEN_VALUE(name) name,
enum token {
	TOKENS(TOKEN_VALUE)
};
#define TOKEN_NAME(name) #name,
static const char *const token_names[] = {TOKENS(TOKEN_NAME)};

/* Reads a text up to its first zero byte, and is at one token of it. */
struct decoder {
	lua_State *lua;
	const struct cjson_settings *settings;
	const char *text;
	const char *next; /* after the token */
	const char *place; /* of the token, or of what is wrong with it */
	const char *fault; /* of a T_ERROR */
	double number; /* of a T_NUMBER or a T_BOOLEAN */
	struct lua_buffer string;
	int depth;
};

static void decode_value(struct decoder *decoder, enum token token);

static enum token
fail_at(struct decoder *decoder, const char *place, const char *fault)
{
	decoder->place = place;
	decoder->fault = fault;
	return T_ERROR;
}

/* The four hexadecimal digits at `text`, or -1. */
static int
hex_number(const char *text)
{
	int number = 0;

	for (int i = 0; i < 4; i++) {
		int digit = hex_digit((uint8_t)text[i]);

		if (digit < 0)
			return -1;
		number = number * 16 + digit;
	}
	return number;
}

/* Decodes a \u escape, or two if they are a surrogate pair. -1 if invalid. */
static int
take_unicode(struct decoder *decoder)
{
	int character = hex_number(decoder->next + 2);
	int second;

	if (character < 0 || (character & 0xfc00) == 0xdc00)
		return -1;
	decoder->next += 6;
	if ((character & 0xfc00) != 0xd800)
		return character;
	if (decoder->next[0] != '\\' || decoder->next[1] != 'u')
		return -1;
	second = hex_number(decoder->next + 2);
	if (second < 0 || (second & 0xfc00) != 0xdc00)
		return -1;
	decoder->next += 6;
	return 0x10000 + ((character & 0x3ff) << 10) + (second & 0x3ff);
}

/* Decodes and appends the next escape. Returns NULL, or an error message. */
static const char *
take_escape(struct decoder *decoder)
{
	static const char letters[] = "\"\"\\\\//b\bf\fn\nr\rt\t";
	char letter = decoder->next[1];

	if (letter == 'u') {
		int character = take_unicode(decoder);
		uint8_t bytes[UTF8_BYTES_MAX];

		if (character < 0)
			return "invalid unicode escape code";
		lua_buffer_append(&decoder->string, bytes,
		    utf8_encode((uint32_t)character, bytes));
		return NULL;
	}
	for (const char *pair = letters; *pair != '\0'; pair += 2)
		if (*pair == letter) {
			lua_buffer_append(&decoder->string, pair + 1, 1);
			decoder->next += 2;
			return NULL;
		}
	return "invalid escape code";
}

/* Pushes the string whose first quote was taken. */
static enum token
take_string(struct decoder *decoder)
{
	const char *from = decoder->next;
	const char *fault;

	decoder->string.size = 0;
	for (;;) {
		char c = *decoder->next;

		if (c != '"' && c != '\\' && c != '\0') {
			decoder->next++;
			continue;
		}
		if (c == '"' && decoder->string.size == 0) {
			lua_pushlstring(decoder->lua, from,
			    (size_t)(decoder->next++ - from));
			return T_STRING;
		}
		lua_buffer_append(
		    &decoder->string, from, (size_t)(decoder->next - from));
		from = decoder->next;
		if (c == '\0')
			return fail_at(
			    decoder, from, "unexpected end of string");
		if (c == '"') {
			decoder->next++;
			lua_buffer_push(&decoder->string);
			return T_STRING;
		}
		fault = take_escape(decoder);
		if (fault != NULL)
			return fail_at(decoder, from, fault);
		from = decoder->next;
	}
}

/* Whether a number is one for C alone: +1, 0x1, 01, inf, nan. */
static bool
is_invalid_number(const char *text)
{
	if (*text == '+')
		return true;
	if (*text == '-')
		text++;
	if (*text == '0')
		return (text[1] | 0x20) == 'x' ||
		    (text[1] >= '0' && text[1] <= '9');
	return strncasecmp(text, "inf", 3) == 0 ||
	    strncasecmp(text, "nan", 3) == 0;
}

/* Most numbers are short integers, which strtod() takes longer for. */
static enum token
take_number(struct decoder *decoder)
{
	const char *digit = decoder->place;
	double number = 0;
	char *end;

	for (; *digit >= '0' && *digit <= '9'; digit++)
		number = number * 10 + (*digit - '0');
	if (digit > decoder->place && digit - decoder->place <= 15 &&
	    strchr(".eExX", *digit) == NULL) {
		decoder->number = number;
		decoder->next = digit;
		return T_NUMBER;
	}
	decoder->number = strtod(decoder->place, &end);
	if (end == decoder->place)
		return fail_at(decoder, end, "invalid number");
	decoder->next = end;
	return T_NUMBER;
}

static enum token
take_word(struct decoder *decoder)
{
	static const struct {
		const char *word;
		enum token token;
		int number;
	} words[] = {
	    {"true", T_BOOLEAN, 1},
	    {"false", T_BOOLEAN, 0},
	    {"null", T_NULL, 0},
	};
	const char *place = decoder->place;
	bool allowed = decoder->settings->decode_invalid == CJSON_ON;

	if (*place == '-' || (*place >= '0' && *place <= '9')) {
		if (!allowed && is_invalid_number(place))
			return fail_at(decoder, place, "invalid number");
		return take_number(decoder);
	}
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		size_t size = strlen(words[i].word);

		if (strncmp(place, words[i].word, size) == 0) {
			decoder->next = place + size;
			decoder->number = words[i].number;
			return words[i].token;
		}
	}
	if (allowed && is_invalid_number(place))
		return take_number(decoder);
	return fail_at(decoder, place, "invalid token");
}

static enum token
take_token(struct decoder *decoder)
{
	while (*decoder->next == ' ' || *decoder->next == '\t' ||
	    *decoder->next == '\r' || *decoder->next == '\n')
		decoder->next++;
	decoder->place = decoder->next;
	switch (*decoder->next++) {
	case '{':
		return T_OBJ_BEGIN;
	case '}':
		return T_OBJ_END;
	case '[':
		return T_ARR_BEGIN;
	case ']':
		return T_ARR_END;
	case ':':
		return T_COLON;
	case ',':
		return T_COMMA;
	case '"':
		return take_string(decoder);
	case '\0':
		return T_END;
	default:
		return take_word(decoder);
	}
}

static void
expected(struct decoder *decoder, const char *what, enum token token)
{
	luaL_error(decoder->lua, "Expected %s but found %s at character %d",
	    what, token == T_ERROR ? decoder->fault : token_names[token],
	    (int)(decoder->place - decoder->text) + 1);
}

static void
decode_object(struct decoder *decoder)
{
	enum token token = take_token(decoder);

	if (token == T_OBJ_END)
		return;
	for (;;) {
		if (token != T_STRING)
			expected(decoder, "object key string", token);
		token = take_token(decoder);
		if (token != T_COLON)
			expected(decoder, "colon", token);
		decode_value(decoder, take_token(decoder));
		lua_rawset(decoder->lua, -3);
		token = take_token(decoder);
		if (token == T_OBJ_END)
			return;
		if (token != T_COMMA)
			expected(decoder, "comma or object end", token);
		token = take_token(decoder);
	}
}

static void
decode_array(struct decoder *decoder)
{
	enum token token = take_token(decoder);

	if (token == T_ARR_END)
		return;
	for (int i = 1;; i++) {
		decode_value(decoder, token);
		lua_rawseti(decoder->lua, -2, i);
		token = take_token(decoder);
		if (token == T_ARR_END)
			return;
		if (token != T_COMMA)
			expected(decoder, "comma or array end", token);
		token = take_token(decoder);
	}
}

static void
decode_table(struct decoder *decoder, enum token token)
{
	decoder->depth++;
	/* The table, a key, and its value. */
	if (decoder->depth > decoder->settings->decode_depth_max ||
	    !lua_checkstack(decoder->lua, 3))
		luaL_error(decoder->lua,
		    "Found too many nested data structures (%d) at "
		    "character %d",
		    decoder->depth, (int)(decoder->next - decoder->text));
	lua_newtable(decoder->lua);
	if (token == T_OBJ_BEGIN)
		decode_object(decoder);
	else
		decode_array(decoder);
	decoder->depth--;
}

/* Pushes the value that begins with `token`. */
static void
decode_value(struct decoder *decoder, enum token token)
{
	if (token == T_OBJ_BEGIN || token == T_ARR_BEGIN)
		decode_table(decoder, token);
	else if (token == T_NUMBER)
		lua_pushnumber(decoder->lua, decoder->number);
	else if (token == T_BOOLEAN)
		lua_pushboolean(decoder->lua, decoder->number != 0);
	else if (token == T_NULL)
		lua_pushlightuserdata(decoder->lua, NULL);
	else if (token != T_STRING)
		expected(decoder, "value", token);
}

int
cjson_decode(lua_State *lua)
{
	struct decoder decoder = {
	    .lua = lua, .settings = lua_touserdata(lua, lua_upvalueindex(1))};
	enum token token;
	size_t size;

	luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
	decoder.text = luaL_checklstring(lua, 1, &size);
	decoder.next = decoder.text;
	if (size >= 2 && (decoder.text[0] == '\0' || decoder.text[1] == '\0'))
		luaL_error(lua,
		    "JSON parser does not support UTF-16 or "
		    "UTF-32");
	lua_buffer_init(&decoder.string, lua);
	decode_value(&decoder, take_token(&decoder));
	token = take_token(&decoder);
	if (token != T_END)
		expected(&decoder, "the end", token);
	return 1;
}
