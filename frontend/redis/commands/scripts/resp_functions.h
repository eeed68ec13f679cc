/*
 * resp_functions - FUNCTION LOAD, RESTORE, DELETE, FLUSH, LIST, DUMP and STATS.
 *
 * The four that change libraries are optimistic transactions on the catalog
 * (function_catalog.h). They run in a script worker, because only running a
 * library shows which functions it has.
 *
 * Limits  The totals below, for all libraries together. They keep the catalog
 *         quick to search, and the reply to FUNCTION DUMP restorable.
 */
#ifndef FRONTEND_REDIS_COMMANDS_SCRIPTS_RESP_FUNCTIONS_H
#define FRONTEND_REDIS_COMMANDS_SCRIPTS_RESP_FUNCTIONS_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "frontend/redis/commands/scripts/function_catalog.h"

#define FUNCTION_COUNT_MAX 8192u
#define FUNCTION_CATALOG_BYTES_MAX (2u << 20)
#define FUNCTION_CODE_BYTES_MAX (32u << 20)

/* The Lua interpreter of a script worker. */
struct function_compiler {
	void *context;
	/*
	 * Runs the code of a library. Appends a record for each function that
	 * it registers, and sets the digest. LIMITED: it ran out of time or
	 * memory.
	 */
	enum status (*compile)(void *context, struct slice code,
	    char digest[FUNCTION_DIGEST_BYTES + 1], struct buffer *functions,
	    struct error *err);
};

#endif
