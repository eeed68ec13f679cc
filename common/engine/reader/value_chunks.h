/*
 * value_chunks - reads the encoded elements of a collection in chunks, in order
 * to copy or combine them. Open the view with value_view_open_copy().
 *
 * The cursor is a plain number, so a reader may pause between two chunks and
 * continue on a newer snapshot, provided that the key has not changed.
 *
 * Failure    As in value_view.h.
 */
#ifndef COMMON_ENGINE_READER_VALUE_CHUNKS_H
#define COMMON_ENGINE_READER_VALUE_CHUNKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/reader/value_view.h"

/* A chunk takes about a millisecond to read, and a few to write. */
#define CHUNK_ELEMENTS_MAX 2048U
#define CHUNK_BYTES (120U << 10U)

/*
 * The elements that are left to read. In a large ordered collection both
 * numbers are ranks, and the caller may narrow them.
 */
struct collection_cursor {
	uint64_t next;
	uint64_t end;
};

/* Returns a cursor over all elements. */
struct collection_cursor value_chunks_all(const struct value_view *view);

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
enum status value_chunks_read(const struct value_view *view,
    struct collection_cursor *cursor, uint32_t count_max, struct buffer *chunk,
    struct error *err) MUST_CHECK;

/* Removes the expired fields from a chunk of a hash that has deadlines. */
void
value_chunks_drop_expired(const struct tcp_store *store, struct buffer *chunk);

#endif
