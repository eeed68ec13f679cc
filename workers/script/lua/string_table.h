/*
 * string_table - makes Lua hash every byte of a string.
 *
 * Lua 5.1 interns all strings in one hash table, but hashes at most 32 bytes of
 * each. Strings that differ only in the other bytes, as the jobs of a queue do,
 * share one chain, and creating them takes quadratic time.
 *
 * Lua has no setting for this. So it is linked statically, and the linker sends
 * its calls of luaS_newlstr() here. This is the only module that depends on the
 * memory layout of Lua 5.1.5, the last release of 5.1.
 */
#ifndef WORKERS_SCRIPT_LUA_STRING_TABLE_H
#define WORKERS_SCRIPT_LUA_STRING_TABLE_H

struct lua_State;

/* Raises a Lua error if Lua has another layout, or bypasses this module. */
void lua_string_table_check(struct lua_State *lua);

#endif
