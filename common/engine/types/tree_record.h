/*
 * tree_record - elements of a tree that have keys of any length.
 *
 * A stream is keyed by ids of 16 bytes, which leaves no room for the keys of
 * its consumer groups. These are stored as records: elements with the greatest
 * id, whose value begins with a marker and a key. Records sort by that key,
 * after all entries and before the trailer. So they are part of the value, and
 * whatever copies, checks or collects a tree needs no knowledge of them.
 *
 * Bytes: FORMAT.md, "Records".
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_RECORD_H
#define COMMON_ENGINE_TYPES_TREE_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/engine/types/packed.h"

/* The marker is an overlong varint, with which no other value can begin. */
#define RECORD_MARKER_BYTES 2u

/* The member of every record. */
extern const uint8_t tree_record_member[STREAM_ID_BYTES];

/* `element` is of a type whose layout has records. */
static inline bool
tree_is_record(const struct element *element)
{
	return element->value.size >= RECORD_MARKER_BYTES &&
	    element->value.data[0] == 0x80 && element->value.data[1] == 0;
}

static inline bool
element_is_record(enum value_type type, const struct element *element)
{
	return type_layout(type)->has_records && tree_is_record(element);
}

/* Returns the key of a record, and its payload. Both are empty if malformed. */
static inline struct slice
tree_record_key(const struct element *record, struct slice *payload)
{
	struct slice key;

	*payload = slice_of(record->value.data + RECORD_MARKER_BYTES,
	    record->value.size - RECORD_MARKER_BYTES);
	if (varint_sized_take(payload, &key))
		return key;
	return *payload = SLICE_EMPTY;
}

/* Compares the keys of two records. */
int tree_record_compare(const struct element *a, const struct element *b);

/* Appends an encoded record. */
void
tree_record_append(struct buffer *row, struct slice key, struct slice payload);

/* Returns a record without a payload, as the separator key of a child. */
struct element tree_record_bound(struct slice key, struct arena *memory);

/* Counts the records among encoded elements of a type. */
uint64_t tree_record_count(enum value_type type, struct slice elements);

#endif
