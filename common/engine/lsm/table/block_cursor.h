/*
 * block_cursor - verified entries of one block of a table, for an iterator.
 *
 * An iterator can stay on an entry for a long time, so it must not point into
 * the mapping. The cursor copies each entry that it reads to the same position
 * in memory of its pin, and then verifies the entry. The array of positions has
 * no checksum of its own. Instead, entries that the array leads to must be
 * adjacent to each other.
 *
 * Failure    STATUS_CORRUPT, without the file's path.
 * Ownership  Entries are borrowed until the next block is loaded.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_BLOCK_CURSOR_H
#define COMMON_ENGINE_LSM_TABLE_BLOCK_CURSOR_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/lsm/table/table_reader_private.h"

struct block_cursor {
	struct table_reader *reader; /* borrowed */
	struct table_pin pin;
	bool defers_values; /* see table_iterator_defer_values() */
	uint64_t number; /* of the block */
	struct open_block block;
	/* The cursor is between two entries: before entry `index`. */
	uint32_t index;
	uint32_t position;
};

/* Loads block `number`; the cursor is before its first entry. */
enum status block_cursor_load(
    struct block_cursor *cursor, uint64_t number, struct error *err) MUST_CHECK;

/* Moves the cursor after the last entry. */
void block_cursor_to_end(struct block_cursor *cursor);

/*
 * Moves the cursor between the entries that are less than `key` and the others,
 * and proves that this is so for the whole table. The seek index has led to
 * the loaded block; `share` is as in struct seek_place.
 */
enum status block_cursor_seek(struct block_cursor *cursor, struct slice key,
    uint32_t share, struct error *err) MUST_CHECK;

static inline bool
block_cursor_has_next(const struct block_cursor *cursor)
{
	return cursor->position < cursor->block.view.entries_size;
}

static inline bool
block_cursor_has_previous(const struct block_cursor *cursor)
{
	return cursor->position > 0;
}

/* Each reads one entry and moves past it. On failure the cursor stays. */
enum status block_cursor_next(struct block_cursor *cursor, struct entry *out,
    struct error *err) MUST_CHECK;
enum status block_cursor_previous(struct block_cursor *cursor,
    struct entry *out, struct error *err) MUST_CHECK;

#endif
