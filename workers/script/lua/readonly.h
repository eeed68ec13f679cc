/*
 * readonly - tables that scripts can read but not change: the globals and the
 * libraries, which all scripts of a worker share.
 *
 * Redis patches a read-only flag into its Lua. With a stock Lua, scripts get an
 * empty proxy instead, whose metatable forwards reads and refuses writes. The
 * functions that bypass metatables are replaced by ones that know proxies.
 */
#ifndef WORKERS_SCRIPT_LUA_READONLY_H
#define WORKERS_SCRIPT_LUA_READONLY_H

struct lua_State;

/* Replaces those functions. The base and table libraries must be open. */
void lua_readonly_install(struct lua_State *lua);

/* Replaces the table on top of the stack with its proxy. */
void lua_readonly_protect(struct lua_State *lua);

#endif
