/*
 * guards - refuses the arguments with which the standard library of Lua 5.1
 * crashes the process.
 *
 * The pattern matcher recurses for each quantifier and parenthesis, without a
 * limit. unpack() overflows an int when it counts its results.
 */
#ifndef WORKERS_SCRIPT_LUA_GUARDS_H
#define WORKERS_SCRIPT_LUA_GUARDS_H

struct lua_State;

/* The base and string libraries must be open. */
void lua_guards_install(struct lua_State *lua);

#endif
