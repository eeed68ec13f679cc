/*
 * watch_load - lists the present keys for a watch that begins with them.
 *
 * A load holds no snapshot. It reads a page of keys from the current store, and
 * the watcher follows the feed between pages, so a long load loses no change.
 * The copy is right at the end, by these rules:
 *
 *   - A write to a key that the load has not reached is dropped: the load will
 *     read its result.
 *   - Every deletion is delivered. A client that resumes from an earlier cursor
 *     may already have the key.
 *   - A key that is newer than the watcher's cursor is left to the feed, so
 *     that no key's value goes back.
 *   - The load is complete once the feed was followed up to the last read.
 *
 * Limits  One page is in memory: about WATCH_LOAD_PAGE_BYTES, or one key.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_LOAD_H
#define FRONTEND_CORE_WATCH_WATCH_LOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define WATCH_LOAD_PAGE_BYTES (16u << 10)

struct tcp_range;
struct tcp_store;

/* Zeroed: no load is running. */
struct watch_load {
	bool is_running;
	bool is_last_page;
	struct buffer next_key; /* all keys before it are done */
	struct buffer page; /* the keys that are left, each with its size */
	struct buffer page_end;
	uint64_t read_sequence; /* of the store, at the last read */
};

/* Starts, or starts over, at the key `prefix` followed by `suffix`. */
void watch_load_begin(
    struct watch_load *load, struct slice prefix, struct slice suffix);

/* Frees its memory, and leaves it zeroed. */
void watch_load_end(struct watch_load *load);

/*
 * Reads the next page of `keys`, whose limits are ignored. The page may be
 * empty, as when the store would have to wait for the disk.
 */
enum status
watch_load_read_page(struct watch_load *load, const struct tcp_store *store,
    const struct tcp_range *keys, struct error *err) MUST_CHECK;

/* Gets the next key of the page. Returns false, and passes it, at its end. */
bool watch_load_peek(struct watch_load *load, struct slice *key);

/* Passes that key, and returns it (borrowed until the next call). */
struct slice watch_load_pop(struct watch_load *load);

/* Returns true if the load is going to read this key. */
bool watch_load_is_before(const struct watch_load *load, struct slice key);

#endif
