/*
 * cursor_cache - keeps cursors of SCAN in memory that all workers of a node
 * share, for the time in which they cannot be written to the store.
 *
 * The cache is the file `cursors.1` in the runtime directory: a ring of encoded
 * cursors, and a hash table of their positions. Writers take no lock, so a
 * worker may die at any moment. Readers copy an entry and verify its checksum.
 *
 * Limits   New cursors overwrite the oldest after CURSOR_CACHE_BYTES, which is
 *          about 10,000 cursors with short keys.
 * Threads  A struct cursor_cache belongs to one thread.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_CURSOR_CACHE_H
#define FRONTEND_REDIS_COMMANDS_KEYS_CURSOR_CACHE_H

#include <stdbool.h>

#define CURSOR_CACHE_BYTES (1u << 20)

struct cursor_cache;
struct scan_cursor;

/*
 * Call before the sandbox is entered. Returns NULL if the runtime directory has
 * no room for the file. All functions below accept NULL as an empty cache that
 * takes nothing.
 */
struct cursor_cache *cursor_cache_open(const char *runtime_directory);

void cursor_cache_close(struct cursor_cache *cache);

/* Adds a copy of the cursor. Returns false if the cache does not take it. */
bool
cursor_cache_add(struct cursor_cache *cache, const struct scan_cursor *cursor);

/* Finds out->id of out->database; *out is valid until the next call. */
bool cursor_cache_find(struct cursor_cache *cache, struct scan_cursor *out);

#endif
