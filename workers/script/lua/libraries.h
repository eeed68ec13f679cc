/*
 * libraries - what Redis gives to scripts beside Lua's own libraries:
 * cjson, cmsgpack, struct, bit, and os.clock().
 *
 * They answer with the bytes, and fail with the errors, of Redis'. All of their
 * memory is the Lua state's, so a limit on its allocator holds for them, too.
 *
 * Failure    A function that fails raises a Lua error.
 */
#ifndef WORKERS_SCRIPT_LUA_LIBRARIES_H
#define WORKERS_SCRIPT_LUA_LIBRARIES_H

struct lua_State;

/* Sets a global for each library. To be called from within a protected call. */
void lua_libraries_open(struct lua_State *lua);

#endif
