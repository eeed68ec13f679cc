#include "common/engine/command/write_history.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/range_check.h"

/* This much of a key compares with every bound as the whole key does. */
#define KEY_PREFIX_BYTES (RANGE_BOUND_BYTES_MAX + 1)

#define UNUSED_GENERATIONS_MAX 2

/* Follows the bytes of its keys, so that a generation can be read backwards. */
struct record {
	uint64_t position;
	uint8_t extent;
	uint8_t database;
	uint8_t start_size;
	uint8_t end_size;
};

void
write_history_reset(
    struct write_history *history, bool uses_indexes, uint64_t position)
{
	write_history_deinit(history);
	*history = (struct write_history){.uses_indexes = uses_indexes,
	    .complete_after = position,
	    .position = position};
}

void
write_history_deinit(struct write_history *history)
{
	buffer_deinit(&history->newer);
	buffer_deinit(&history->older);
}

/* Returns true if a write after `position` is in one of the ranges. */
static bool
has_conflict(
    const struct buffer *generation, uint64_t position, struct slice ranges)
{
	struct slice rest = buffer_slice(generation);

	while (rest.size > 0) {
		struct written_keys written;
		struct record record;
		const uint8_t *start;

		rest.size -= sizeof(record);
		memcpy(&record, rest.data + rest.size, sizeof(record));
		if (record.position <= position)
			break;
		rest.size -= (size_t)record.start_size + record.end_size;
		start = rest.data + rest.size;
		written = (struct written_keys){record.extent, record.database,
		    {slice_of(start, record.start_size),
			slice_of(start + record.start_size, record.end_size)}};
		if (range_list_overlaps(ranges, &written))
			return true;
	}
	return false;
}

static bool
check_holds(
    const struct write_history *history, const struct range_check *check)
{
	uint64_t snapshot = history->uses_indexes ? check->snapshot.index
						  : check->snapshot.sequence;

	return snapshot >= history->complete_after &&
	    snapshot < history->position &&
	    !has_conflict(&history->newer, snapshot, check->ranges) &&
	    !has_conflict(&history->older, snapshot, check->ranges);
}

static void
begin_generation(struct write_history *history)
{
	struct buffer dropped = history->older;

	history->complete_after =
	    u64_max(history->complete_after, history->older_position);
	history->older = history->newer;
	history->older_position = history->position;
	buffer_clear(&dropped, SIZE_MAX);
	history->newer = dropped;
	history->unused_generations++;
}

static void
record_write(struct write_history *history, const struct written_keys *written)
{
	const struct key_range *keys = &written->keys;
	const struct record record = {.position = history->position,
	    .extent = (uint8_t)written->extent,
	    .database = written->database,
	    .start_size = (uint8_t)u64_min(keys->start.size, KEY_PREFIX_BYTES),
	    .end_size = (uint8_t)u64_min(keys->end.size, KEY_PREFIX_BYTES)};

	if (buffer_size(&history->newer) + record.start_size + record.end_size +
		sizeof(record) >
	    WRITE_HISTORY_BYTES)
		begin_generation(history);
	buffer_append(&history->newer, keys->start.data, record.start_size);
	buffer_append(&history->newer, keys->end.data, record.end_size);
	buffer_append(&history->newer, &record, sizeof(record));
}

void
write_history_add(
    struct write_history *history, const struct batch *batch, uint8_t *bytes)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	bool has_group_failed = false;
	struct command command;
	bool group_end;

	for (const uint8_t *head = cursor.next;
	     batch_cursor_next(&cursor, &command, &group_end);
	     head = cursor.next) {
		struct written_keys written;
		struct range_check check;

		if (batch->has_range_check &&
		    range_check_decode(&command, &check)) {
			history->unused_generations = 0;
			has_group_failed |= !check_holds(history, &check);
			if (has_group_failed)
				range_check_fail(
				    bytes + (head - batch->bytes.data));
		} else if (!has_group_failed &&
		    written_keys_find(&command, &written)) {
			record_write(history, &written);
		}
		has_group_failed &= !group_end;
	}
	if (history->unused_generations >= UNUSED_GENERATIONS_MAX)
		write_history_reset(
		    history, history->uses_indexes, history->position);
}
