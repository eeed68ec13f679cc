/*
 * function_library - runs the code of a library for FUNCTION LOAD and FCALL.
 *
 * Loading a library means running its top level, which passes its functions to
 * redis.register_function(). The top level sees only a small `redis` table, so
 * it cannot touch data, and each worker can repeat it whenever it needs the
 * library. All libraries share one read-only environment. It forwards to those
 * few globals during a load, and to the globals of scripts at all other times.
 */
#ifndef WORKERS_SCRIPT_FUNCTION_LIBRARY_H
#define WORKERS_SCRIPT_FUNCTION_LIBRARY_H

#include "common/base/buffer.h"

struct lua_State;

/* It must outlive the Lua state. The integers are registry references. */
struct function_loader {
	int environment;
	int forwarder; /* the metatable through which it finds globals */
	int load_globals;
	int run_globals;
	struct buffer *records; /* of the library that is loading, or NULL */
};

/* The globals of scripts are on top of the stack, and stay there. */
void
function_loader_init(struct function_loader *loader, struct lua_State *lua);

/*
 * Runs the compiled library on top of the stack, and appends a record for each
 * of its functions (function_catalog.h). Returns the status of lua_pcall(). The
 * library is replaced by a table of its callbacks by name, or by the error.
 */
int function_loader_run(struct function_loader *loader, struct lua_State *lua,
    struct buffer *records);

#endif
