/*
 * collection_view - reads a collection of any type and size in chunks.
 *
 * A small collection is stored inline, in the value of its key. A large one has
 * a metadata entry there, and its elements in hash buckets, in a B+ tree, or in
 * both (common/types/large.h). A view hides the difference. Its cursor is a
 * plain number, so a reader may pause between two chunks and continue on a
 * newer snapshot, provided that the key has not changed.
 *
 * Failure    That of the store. After STATUS_COLD the disk has been asked for
 *            what is missing, and the same call can be retried.
 * Ownership  A view borrows the store, and the key and value of its entry.
 */
#ifndef FRONTEND_CORE_STORE_COLLECTION_VIEW_H
#define FRONTEND_CORE_STORE_COLLECTION_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/types/packed.h"
#include "frontend/core/store/buckets.h"

/* A chunk takes about a millisecond to read, and a few to write. */
#define CHUNK_ELEMENTS_MAX 2048U
#define CHUNK_BYTES (120U << 10U)

struct tcp_entry;
struct tcp_store;

struct collection_view {
	struct slice key;
	uint64_t sequence; /* of the key's last write; 0: not committed */
	uint64_t deadline_ms;
	enum value_type type; /* VALUE_TIMED_HASH if a field has a deadline */
	struct slice
	    value; /* inline elements or metadata; empty: no such key */
	uint64_t count;
	uint64_t bytes; /* of all elements */
	bool is_large;
	struct packed packed; /* unless it is large */
	struct buckets buckets; /* if it is large */
};

/*
 * The elements that are left to read. In a large ordered collection both
 * numbers are ranks, and the caller may narrow them.
 */
struct collection_cursor {
	uint64_t next;
	uint64_t end;
};

/* Returns false if the value is corrupt. An empty value has no elements. */
bool collection_view_open(const struct tcp_store *store,
    const struct tcp_entry *entry, struct collection_view *out);

/* Opens elements in a row, of any size; false if they are malformed. */
bool collection_view_of_elements(
    enum value_type type, struct slice elements, struct collection_view *out);

/* Returns a cursor over all elements. */
struct collection_cursor
collection_view_all(const struct collection_view *view);

static inline bool
collection_cursor_is_done(struct collection_cursor cursor)
{
	return cursor.next >= cursor.end;
}

/*
 * Replaces the contents of `chunk` with the next elements, and advances the
 * cursor. A chunk ends with the element or bucket that reaches `count_max` or
 * CHUNK_BYTES, and may be empty. On failure the cursor is unchanged.
 */
enum status collection_view_read(const struct collection_view *view,
    struct collection_cursor *cursor, uint32_t count_max, struct buffer *chunk,
    struct error *err) MUST_CHECK;

/*
 * Looks up a member of a set or sorted set. *out is borrowed until the next
 * call on the store.
 */
enum status
collection_view_find(const struct collection_view *view, struct slice member,
    struct element *out, bool *found, struct error *err) MUST_CHECK;

#endif
