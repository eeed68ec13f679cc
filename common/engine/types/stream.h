/*
 * stream - the encoding of streams.
 *
 * A stream is a tree (tree.h) keyed by entry id. Each entry is an element: the
 * big-endian id, and the length-prefixed fields and values. The last element is
 * the trailer (the mark, in FORMAT.md), which holds the metadata that XSETID
 * sets. It is always present, so a stream without entries still exists. The
 * records of consumer groups are between the two: stream_groups.h.
 *
 * Bytes: FORMAT.md, "Streams".
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_STREAM_H
#define COMMON_ENGINE_TYPES_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/tree.h"

/* The time in milliseconds, and a number within it. */
struct stream_id {
	uint64_t ms;
	uint64_t number;
};

#define STREAM_ID_LAST ((struct stream_id){UINT64_MAX, UINT64_MAX})

struct stream_id stream_id_load(const uint8_t *bytes);
void stream_id_store(uint8_t *bytes, struct stream_id id);

/* <0, 0 or >0 */
int stream_id_compare(struct stream_id a, struct stream_id b);

static inline bool
stream_id_is_zero(struct stream_id id)
{
	return id.ms == 0 && id.number == 0;
}

/* Increments or decrements an id; false on overflow. */
bool stream_id_next(struct stream_id *id);
bool stream_id_previous(struct stream_id *id);

/* The contents of the trailer. */
struct stream_state {
	struct stream_id last; /* the greatest id ever added */
	struct stream_id deleted; /* the greatest id that XDEL removed */
	uint64_t added; /* entries, ever */
};

/* Appends the trailer. */
void stream_state_append(struct buffer *row, const struct stream_state *state);

/* Encodes the mutation that sets the whole state, as XSETID does. */
void
stream_state_restore(const struct stream_state *state, struct buffer *mutation);

/* Returns false if the element is not a trailer that this release knows. */
bool stream_state_take(const struct element *mark, struct stream_state *out);

/* Reads the trailer. The state of an empty tree is zero. */
enum status stream_state_find(const struct tree *tree, struct stream_state *out,
    struct error *err) MUST_CHECK;

/* Returns the encoded size of the trailer. */
size_t stream_state_size(const struct stream_state *state);

/* Returns the number of entries, without the records and the trailer. */
static inline uint64_t
stream_count(const struct tree *tree)
{
	return tree->count <= tree->record_count
	    ? 0
	    : tree->count - tree->record_count - 1;
}

/* Appends an encoded element. An id that is only an argument has no fields. */
void stream_entry_append(
    struct buffer *row, struct stream_id id, struct slice fields);

/* Decodes and consumes such an element. Returns false if there is none. */
bool stream_entry_take(
    struct slice *row, struct stream_id *id, struct slice *fields);

/* How many entries come before an id. */
enum status stream_rank(const struct tree *tree, struct stream_id id,
    uint64_t *rank, struct error *err) MUST_CHECK;

/* Finds an entry of the stream. Its value is empty if there is none. */
enum status stream_find_entry(const struct tree *tree, struct stream_id id,
    struct element *out, struct error *err) MUST_CHECK;

/*
 * Returns the number of fields of an entry; 0 if they are malformed. Each name
 * and each value is read with varint_sized_take().
 */
uint32_t stream_field_count(struct slice fields);

/* Checks encoded elements: ascending ids, ascending records, a trailer. */
bool stream_is_valid(struct slice row);

#endif
