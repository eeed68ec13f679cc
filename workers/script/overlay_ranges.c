/*
 * The ranges that KEYS, SCAN, DBSIZE and similar commands have read in a round.
 * Each such command joins all earlier scripts, so one set has all the ranges.
 */
#include "common/engine/command/range_check.h"
#include "workers/script/overlay_private.h"

void
overlay_ranges_reset(struct overlay *overlay)
{
	struct overlay_ranges *ranges = &overlay->ranges_read;
	const struct tcp_store *snapshot = &overlay->snapshot;

	buffer_clear(&ranges->list, SIZE_MAX);
	ranges->first_deadline_ms = 0;
	if (snapshot->position != NULL)
		ranges->snapshot = snapshot->position(snapshot->context);
}

void
overlay_ranges_add(
    struct overlay *overlay, unsigned database, const struct key_range *range)
{
	overlay_join_all(overlay);
	if (database < SYSTEM_DATABASE)
		range_list_add(
		    &overlay->ranges_read.list, (uint8_t)database, range);
}

void
overlay_ranges_note_key(
    struct overlay *overlay, unsigned database, const struct tcp_entry *entry)
{
	struct overlay_ranges *ranges = &overlay->ranges_read;

	if (entry->deadline_ms == 0 || database >= SYSTEM_DATABASE ||
	    (ranges->first_deadline_ms != 0 &&
		ranges->first_deadline_ms <= entry->deadline_ms))
		return;
	ranges->first_deadline_ms = entry->deadline_ms;
	ranges->expiring_database = (uint8_t)database;
	buffer_replace(&ranges->expiring_key, entry->key);
}

bool
overlay_ranges_add_checks(
    const struct overlay *overlay, uint32_t set, struct batch_builder *out)
{
	const struct overlay_ranges *ranges = &overlay->ranges_read;
	const struct range_check check = {
	    ranges->snapshot, buffer_slice(&ranges->list)};
	/* An expiry is not a write, so the range check would miss it. */
	const struct command unexpired = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_PRESENT,
	    .database = ranges->expiring_database,
	    .key = buffer_slice(&ranges->expiring_key)};
	struct buffer key = {0};
	struct command command;
	bool has_room;

	if (set != 0 || check.ranges.size == 0)
		return true;
	command = range_check_encode(&check, &key);
	has_room = batch_builder_add(out, &command) &&
	    (ranges->first_deadline_ms == 0 ||
		batch_builder_add(out, &unexpired));
	buffer_deinit(&key);
	return has_room;
}
