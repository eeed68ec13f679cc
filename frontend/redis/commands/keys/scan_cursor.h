/*
 * scan_cursor - what the cursor of a SCAN means.
 *
 * Clients keep a cursor in an integer or a double, and may send it to any node,
 * at any later time. A number is too short to hold a key, so there are two
 * kinds of cursors:
 *
 *   - A hash cursor, below 2^53, is a position in the order of the keys' hashes
 *     (frontend/core/call/resp_selection.h). It needs no state, but each call
 *     passes over all keys.
 *   - A stored cursor is an even number from 2^53 to 2^54, which a double holds
 *     exactly. Its upper 40 bits name an expiring entry of SYSTEM_DATABASE with
 *     the range of keys that the iteration has not returned yet. The entry is
 *     written like any key, so it is durable and replicated. While that is not
 *     possible, the entry is only in the node's memory (cursor_cache.h).
 *
 * The lower 12 bits of a stored cursor are 0 while the iteration proceeds in
 * key order. If no further entry can be kept, the iteration continues in
 * hash order over the range of its last entry, and those bits are its position.
 *
 * An iteration restarts if its entry is not found. The ids of a restarted
 * iteration have all bits of SCAN_CURSOR_RESTARTED set.
 *
 * The entry's key is "scan/", the number of the database, "/", and the id in 10
 * hexadecimal digits. Its value is u8 1, u64 `parent`, u64 `keys_left`, and
 * `start` and `end`, each as u32 size and bytes.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_SCAN_CURSOR_H
#define FRONTEND_REDIS_COMMANDS_KEYS_SCAN_CURSOR_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define SCAN_CURSOR_ID_BITS 40
#define SCAN_CURSOR_POSITION_BITS 12
#define SCAN_CURSOR_RESTARTED (UINT64_C(0xff) << (SCAN_CURSOR_ID_BITS - 8))

/*
 * The two newest cursors of an iteration are kept for a day. Earlier ones are
 * only needed for retries.
 */
#define SCAN_CURSOR_TTL_MS (24 * 3600 * 1000)
#define SCAN_CURSOR_USED_TTL_MS (3600 * 1000)

struct batch_builder;
struct cursor_cache;
struct resp_call;
struct tcp_store;

/* A stored cursor. Its slices are borrowed. */
struct scan_cursor {
	uint8_t database;
	uint64_t id; /* never 0 */
	uint64_t parent; /* id of the cursor of the previous page, or 0 */
	/* Id of the parent's parent, or 0. Not part of the entry. */
	uint64_t obsolete;
	/* After this many more keys the iteration continues in hash order. */
	uint64_t keys_left;
	struct slice start;
	struct slice end; /* exclusive; empty: no bound */
};

enum scan_cursor_progress {
	SCAN_CURSOR_DONE,
	SCAN_CURSOR_PENDING, /* the command waits, and then calls again */
	SCAN_CURSOR_FAILED,
};

/* Where a command keeps its cursors: in a frontend, or in a script worker. */
struct scan_cursor_store {
	void *context;

	/* Returns true if save() is likely to succeed for this call. */
	bool (*is_writable)(void *context, const struct resp_call *call);

	/* Finds out->id of out->database; *out is valid until the next read. */
	enum status (*find)(void *context, struct scan_cursor *out, bool *found,
	    struct error *err);

	/*
	 * Stores a copy of the cursor. Without a cursor, waits until find()
	 * sees every cursor that other nodes have issued.
	 */
	enum scan_cursor_progress (*save)(void *context,
	    const struct resp_call *call, const struct scan_cursor *cursor);
};

/* Returns the client's number for a stored cursor at this hash position. */
uint64_t scan_cursor_number(uint64_t id, uint64_t position);

/* The reverse. Returns false if the number is not a stored cursor. */
bool scan_cursor_split(uint64_t number, uint64_t *id, uint64_t *position);

/*
 * Finds the entry of out->id in out->database, in the store or else in the
 * cache, which may be NULL. A malformed entry is not found.
 */
enum status
scan_cursor_find(const struct tcp_store *store, struct cursor_cache *cache,
    struct scan_cursor *out, bool *found, struct error *err) MUST_CHECK;

/*
 * Adds to the open group the commands that store the cursor and shorten the
 * life of the obsolete one. Returns false if the batch has no room.
 */
bool scan_cursor_add(
    struct batch_builder *batch, const struct scan_cursor *cursor) MUST_CHECK;

/* Encodes all fields, for the way from a script worker to its frontend. */
void scan_cursor_encode(const struct scan_cursor *cursor, struct buffer *out);
bool scan_cursor_decode(struct slice bytes, struct scan_cursor *out);

/*
 * Returns true if the call is a SCAN that would probably store a cursor, given
 * the chance. Defined in resp_scan.c.
 */
bool resp_scan_needs_cursor(const struct resp_call *call);

#endif
