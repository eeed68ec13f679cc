/*
 * script_cache - finds and compiles the scripts of a round.
 *
 * Redis keeps its script cache in memory. Here the texts are entries of the
 * system database, keyed by their SHA-1, so that all workers and nodes share
 * them. A worker cannot write those entries. It lists the names of new scripts
 * in its reply, and the frontend stores their texts with the commit. Until then
 * this module remembers them, so that a later EVALSHA of the round finds them.
 *
 * Ownership  Borrows its arguments, and the texts of requests until the reset.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_CACHE_H
#define WORKERS_SCRIPT_SCRIPT_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "frontend/redis/commands/scripts/script_text.h"

struct interpreter;
struct overlay;
struct script_cache;
struct tcp_store;

struct cached_script {
	struct slice text; /* or the digest, as in the request */
	bool by_digest;
	unsigned flags; /* script_header.h */
	bool is_new; /* the frontend has to store the text */
	char name[SCRIPT_NAME_BYTES];
	int function; /* of the interpreter */
	uint64_t generation; /* of the interpreter, when it was loaded */
};

/* Copies `store`. The names of new scripts are appended to `new_names`. */
struct script_cache *
script_cache_create(const struct tcp_store *store, struct overlay *overlay,
    struct interpreter *interpreter, struct buffer *new_names);
void script_cache_close(struct script_cache *cache);

/* Starts a round. */
void script_cache_reset(struct script_cache *cache);

/* Starts the request with this number in the round. */
void script_cache_begin(struct script_cache *cache, uint32_t request);

/*
 * Finds and compiles the script of a request. Returns false after writing the
 * reply: an error, or the digest if the request only loads the script.
 */
bool script_cache_find(struct script_cache *cache,
    const struct script_request *request, struct cached_script *script,
    struct buffer *out);

/* Lists the script if it is new. In a MULTI, `command` is its position. */
void script_cache_keep(struct script_cache *cache,
    const struct cached_script *script, bool is_multi, uint32_t command);

/* Writes the reply to SCRIPT EXISTS. */
void script_cache_write_exists(struct script_cache *cache,
    const struct slice *digests, uint32_t count, struct buffer *out);

/* Hides all earlier scripts from the rest of the current request. */
void script_cache_flush(struct script_cache *cache);

#endif
