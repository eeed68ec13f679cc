/*
 * bit: operations on 32-bit integers. Arguments are taken modulo 2^32, and
 * results are signed.
 */
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "workers/script/lua/library.h"

/*
 * 2^52 + 2^51: a double near it has a precision of exactly 1. So adding it
 * rounds to an integer, which is then in the low bits.
 */
#define ROUNDING 6755399441055744.0

#define HEX_DIGITS 8

static uint32_t
bits_at(lua_State *lua, int index)
{
	double rounded = luaL_checknumber(lua, index) + ROUNDING;
	uint64_t bits;

	memcpy(&bits, &rounded, sizeof(bits));
	return (uint32_t)bits;
}

/* The functions that give a number, which have theirs as an upvalue. */
enum operation {
	TOBIT,
	BNOT,
	BSWAP,
	/* They take any number of arguments, and at least one. */
	BAND,
	BOR,
	BXOR,
	/* These shift by the second one, of which the low five bits count. */
	LSHIFT,
	RSHIFT,
	ARSHIFT,
	ROL,
	ROR,
	OPERATIONS
};

static const char *const names[OPERATIONS] = {"tobit", "bnot", "bswap", "band",
    "bor", "bxor", "lshift", "rshift", "arshift", "rol", "ror"};

static uint32_t
operate(enum operation operation, uint32_t bits, uint32_t other)
{
	switch (operation) {
	case BNOT:
		return ~bits;
	case BSWAP:
		return __builtin_bswap32(bits);
	case BAND:
		return bits & other;
	case BOR:
		return bits | other;
	case BXOR:
		return bits ^ other;
	case LSHIFT:
		return bits << (other & 31);
	case RSHIFT:
		return bits >> (other & 31);
	case ARSHIFT:
		return (uint32_t)((int32_t)bits >> (other & 31));
	case ROL:
		return bits << (other & 31) | bits >> (-other & 31);
	case ROR:
		return bits >> (other & 31) | bits << (-other & 31);
	default:
		return bits;
	}
}

static int
bit_operate(lua_State *lua)
{
	enum operation operation =
	    (enum operation)lua_tointeger(lua, lua_upvalueindex(1));
	int count = operation < LSHIFT ? lua_gettop(lua) : 2;
	uint32_t bits = bits_at(lua, 1);

	if (operation < BAND)
		bits = operate(operation, bits, 0);
	for (int i = count; operation >= BAND && i > 1; i--)
		bits = operate(operation, bits, bits_at(lua, i));
	lua_pushnumber(lua, (int32_t)bits);
	return 1;
}

/* The second argument is how many digits; below 0 they are upper-case. */
static int
bit_tohex(lua_State *lua)
{
	uint32_t bits = bits_at(lua, 1);
	int64_t wanted =
	    lua_isnone(lua, 2) ? HEX_DIGITS : (int32_t)bits_at(lua, 2);
	int64_t count = wanted < 0 ? -wanted : wanted;
	char digits[HEX_DIGITS + 1];

	if (count > HEX_DIGITS)
		count = HEX_DIGITS;
	snprintf(digits, sizeof(digits), wanted < 0 ? "%08X" : "%08x", bits);
	lua_pushlstring(lua, digits + HEX_DIGITS - count, (size_t)count);
	return 1;
}

void
library_open_bit(lua_State *lua)
{
	static const struct luaL_Reg functions[] = {
	    {"tohex", bit_tohex}, {NULL, NULL}};

	luaL_register(lua, "bit", functions);
	for (int i = 0; i < OPERATIONS; i++) {
		lua_pushinteger(lua, i);
		lua_pushcclosure(lua, bit_operate, 1);
		lua_setfield(lua, -2, names[i]);
	}
	lua_pop(lua, 1);
}
