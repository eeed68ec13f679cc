#include "common/engine/lsm/table/block_cursor.h"

#include <string.h>

/* No head of an entry (table_block.h) is larger. */
#define HEAD_BYTES_MAX                                         \
	(TABLE_ENTRY_HEADER_BYTES + TABLE_CHECKSUM_BYTES +     \
	    TABLE_ENTRY_DEADLINE_BYTES + TABLE_KEY_BYTES_MAX + \
	    TABLE_SMALL_VALUE_BYTES_MAX)

/* Names the damaged page, if damage is why the block cannot be parsed. */
static enum status
malformed(const struct block_cursor *cursor, struct error *err)
{
	const struct block_view *view = &cursor->block.view;

	if (cursor->block.is_mapped &&
	    table_reader_verify_pages(cursor->reader, view->data,
		view->entries_size + table_block_array_size(view->count),
		err) != STATUS_OK)
		return err->code;
	return table_reader_block_error(cursor->number, "malformed", err);
}

enum status
block_cursor_load(
    struct block_cursor *cursor, uint64_t number, struct error *err)
{
	const struct block_view *view = &cursor->block.view;
	size_t size;

	cursor->number = number;
	cursor->index = 0;
	cursor->position = 0;
	if (table_reader_block(cursor->reader, number, &cursor->pin,
		&cursor->block, err) != STATUS_OK)
		return err->code;
	if (!cursor->block.is_mapped)
		return STATUS_OK;
	size = view->entries_size;
	if (cursor->defers_values && view->count == 1 && size > HEAD_BYTES_MAX)
		size = HEAD_BYTES_MAX;
	/* Rounded up, so that the next block fits into the same memory. */
	(void)table_pin_room(&cursor->pin, size | (TABLE_PIECE_BYTES - 1));
	return STATUS_OK;
}

void
block_cursor_to_end(struct block_cursor *cursor)
{
	cursor->index = cursor->block.view.count;
	cursor->position = cursor->block.view.entries_size;
}

/* Makes `entry`, read at `position` of a mapped block, a verified copy. */
static inline enum status
copy_entry(struct block_cursor *cursor, uint32_t position, struct entry *entry,
    struct error *err)
{
	struct table_reader *reader = cursor->reader;
	struct table_block *room = cursor->pin.block;
	const uint8_t *bytes = cursor->block.view.data + position;
	bool is_large = block_value_is_large(entry->value.size);
	bool is_deferred = is_large && cursor->defers_values;
	size_t start = position + (size_t)(entry->key.data - bytes);
	size_t size = entry->key.size + (is_deferred ? 0 : entry->value.size);

	if (UNLIKELY(start + size > room->size))
		return malformed(cursor, err);
	memcpy(room->data + start, entry->key.data, size);
	if (table_reader_verify_head(reader, bytes, entry, err) != STATUS_OK ||
	    (is_large && !is_deferred &&
		table_reader_verify_large(reader, entry->value, err) !=
		    STATUS_OK))
		return err->code;
	entry->key.data = room->data + start;
	if (is_deferred)
		entry->unverified_in = reader;
	else
		entry->value.data = entry->key.data + entry->key.size;
	return STATUS_OK;
}

static inline enum status
read_entry(struct block_cursor *cursor, uint32_t position, struct entry *out,
    uint32_t *end, struct error *err)
{
	const struct block_view *view = &cursor->block.view;

	if (UNLIKELY(!block_entry_read(
		view->data, view->entries_size, position, out, end)))
		return malformed(cursor, err);
	return cursor->block.is_mapped ? copy_entry(cursor, position, out, err)
				       : STATUS_OK;
}

enum status
block_cursor_next(
    struct block_cursor *cursor, struct entry *out, struct error *err)
{
	uint32_t end = 0;

	if (read_entry(cursor, cursor->position, out, &end, err) != STATUS_OK)
		return err->code;
	cursor->index++;
	cursor->position = end;
	return STATUS_OK;
}

enum status
block_cursor_previous(
    struct block_cursor *cursor, struct entry *out, struct error *err)
{
	uint32_t position;
	uint32_t end = 0;

	if (UNLIKELY(cursor->index == 0))
		return malformed(cursor, err);
	position = block_view_position(&cursor->block.view, cursor->index - 1);
	if (read_entry(cursor, position, out, &end, err) != STATUS_OK)
		return err->code;
	if (UNLIKELY(end != cursor->position))
		return malformed(cursor, err);
	cursor->index--;
	cursor->position = position;
	return STATUS_OK;
}

/* Compares the verified key of the entry at `position` with `key`. */
static enum status
compare_entry(struct block_cursor *cursor, uint32_t position, struct slice key,
    int *order, uint32_t *end, struct error *err)
{
	const struct block_view *view = &cursor->block.view;
	struct entry entry;

	if (!block_entry_read(
		view->data, view->entries_size, position, &entry, end))
		return malformed(cursor, err);
	*order = slice_compare(entry.key, key);
	return cursor->block.is_mapped
	    ? table_reader_verify_head(
		  cursor->reader, view->data + position, &entry, err)
	    : STATUS_OK;
}

/* Proves that all of the table's keys before the cursor are less than `key`. */
static enum status
prove_less(struct block_cursor *cursor, struct slice key, struct error *err)
{
	uint32_t end = 0;
	int order = 0;

	if (cursor->index > 0) {
		if (compare_entry(cursor,
			block_view_position(
			    &cursor->block.view, cursor->index - 1),
			key, &order, &end, err) != STATUS_OK)
			return err->code;
		return order < 0 && end == cursor->position
		    ? STATUS_OK
		    : malformed(cursor, err);
	}
	if (cursor->number > 0 &&
	    seek_index_compare(&cursor->reader->seek_index, cursor->number - 1,
		key, &order, err) != STATUS_OK)
		return err->code;
	return order <= 0 && cursor->position == 0 ? STATUS_OK
						   : malformed(cursor, err);
}

enum status
block_cursor_seek(struct block_cursor *cursor, struct slice key, uint32_t share,
    struct error *err)
{
	struct table_reader *reader = cursor->reader;
	enum status status = STATUS_OK;
	uint32_t end;
	int order = 1; /* of what follows the cursor */

	if (!block_view_seek(&cursor->block.view, key, share, &cursor->index,
		&cursor->position))
		return malformed(cursor, err);
	if (block_cursor_has_next(cursor))
		status = compare_entry(
		    cursor, cursor->position, key, &order, &end, err);
	else if (cursor->number + 1 < reader->block_count)
		status = seek_index_compare(
		    &reader->seek_index, cursor->number, key, &order, err);
	if (status != STATUS_OK)
		return status;
	if (order < 0)
		return malformed(cursor, err);
	/* An entry with the key itself needs no further proof. */
	if (order == 0 && block_cursor_has_next(cursor))
		return STATUS_OK;
	return prove_less(cursor, key, err);
}
