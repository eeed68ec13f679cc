/*
 * function_cache - finds the function that an FCALL names, and loads its
 * library into this worker's interpreter if it is not there yet.
 *
 * The interpreter knows a library by the digest of its code, so a library that
 * has been replaced is never used. The catalog is not part of the read set of
 * an FCALL: otherwise all calls of a round would have to commit together.
 */
#ifndef WORKERS_SCRIPT_FUNCTION_CACHE_H
#define WORKERS_SCRIPT_FUNCTION_CACHE_H

#include <stdbool.h>

#include "frontend/redis/commands/scripts/resp_functions.h"

struct interpreter;
struct overlay;
struct script_request;

struct cached_function {
	char name[FUNCTION_NAME_BYTES_MAX + 1];
	unsigned flags; /* script_header.h */
	int function; /* of the interpreter */
};

/* Returns false after writing the error. */
bool function_cache_find(struct overlay *overlay,
    struct interpreter *interpreter, const struct script_request *request,
    struct cached_function *found, struct buffer *out);

/* For FUNCTION LOAD and FUNCTION RESTORE. Borrows the interpreter. */
struct function_compiler
function_cache_compiler(struct interpreter *interpreter);

#endif
