/*
 * library - the libraries one by one, for libraries.c, and what they share.
 * Each function sets the global that it is named after.
 */
#ifndef WORKERS_SCRIPT_LUA_LIBRARY_H
#define WORKERS_SCRIPT_LUA_LIBRARY_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct lua_State;

void library_open_cjson(struct lua_State *lua);
void library_open_cmsgpack(struct lua_State *lua);
void library_open_os(struct lua_State *lua);
void library_open_struct(struct lua_State *lua);

/* Numbers as C has them in memory: a float, if it is `narrow`, or a double. */
static inline uint64_t
bits_of_number(double number, bool narrow)
{
	float less = (float)number;
	uint64_t bits = 0;

	memcpy(&bits, narrow ? (void *)&less : (void *)&number, narrow ? 4 : 8);
	return bits;
}

static inline double
number_of_bits(uint64_t bits, bool narrow)
{
	double number;
	float less;

	memcpy(&less, &bits, sizeof(less));
	memcpy(&number, &bits, sizeof(number));
	return narrow ? (double)less : number;
}

#endif
