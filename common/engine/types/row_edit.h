/*
 * row_edit - a change of encoded elements or children: one range of bytes is
 * replaced. The owner of the bytes applies it in place, or to a copy.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_ROW_EDIT_H
#define COMMON_ENGINE_TYPES_ROW_EDIT_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/base/arena.h"
#include "common/base/slice.h"
#include "common/engine/types/packed.h"

struct row_edit {
	struct slice row; /* before the edit */
	size_t offset;
	size_t removed; /* bytes from the offset on */
	struct slice inserted; /* not part of `row` */
};

/* The bytes that precede the row in a node or a bucket. It fits registers. */
struct row_header {
	uint64_t bytes; /* the first is the lowest */
	size_t size;
};

/* Returns the header that packed_finish() writes. `count` is not 0. */
static inline struct row_header
row_header_packed(enum value_type type, uint32_t count)
{
	struct row_header header = {type, 1};

	for (; count >= 0x80; count >>= 7)
		header.bytes |= (uint64_t)(uint8_t)(count | 0x80)
		    << 8 * header.size++;
	header.bytes |= (uint64_t)count << 8 * header.size++;
	return header;
}

static inline void
row_header_store(uint8_t *bytes, struct row_header header)
{
	for (; header.size > 0; header.size--, header.bytes >>= 8)
		*bytes++ = (uint8_t)header.bytes;
}

/* Returns the size of the row after the edit. */
static inline size_t
row_edit_size(const struct row_edit *edit)
{
	return edit->row.size - edit->removed + edit->inserted.size;
}

/* Writes the edited row to `bytes`. */
static inline void
row_edit_store(uint8_t *bytes, const struct row_edit *edit)
{
	size_t end = edit->offset + edit->removed;

	if (edit->offset > 0)
		bytes = mempcpy(bytes, edit->row.data, edit->offset);
	if (edit->inserted.size > 0)
		bytes =
		    mempcpy(bytes, edit->inserted.data, edit->inserted.size);
	if (end < edit->row.size)
		memcpy(bytes, edit->row.data + end, edit->row.size - end);
}

/* Returns an edited copy, with PACKED_HEAD_BYTES_MAX of room before it. */
static inline struct slice
row_edit_copy(const struct row_edit *edit, struct arena *memory)
{
	size_t size = row_edit_size(edit);
	uint8_t *bytes = arena_new(memory, PACKED_HEAD_BYTES_MAX + size);

	row_edit_store(bytes + PACKED_HEAD_BYTES_MAX, edit);
	return slice_of(bytes + PACKED_HEAD_BYTES_MAX, size);
}

/* Returns an edited copy as an inline value of `count` elements. */
static inline struct slice
row_edit_pack(const struct row_edit *edit, enum value_type type, uint32_t count,
    struct arena *memory)
{
	struct slice row = row_edit_copy(edit, memory);

	return packed_finish(
	    (uint8_t *)(uintptr_t)row.data, row.size, type, count);
}

#endif
