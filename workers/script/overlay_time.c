/*
 * The current time in the writes of scripts.
 *
 * In a cluster the overlay judges expiry by the time of the last log entry,
 * which lags by up to half a second while no client writes. A time to live, a
 * stream id or a delivery time must not count from there. So such commands get
 * the current time as an absolute one, before they are evaluated and logged.
 */
#include "common/engine/types/field_change.h"
#include "common/engine/types/ordered_change.h"
#include "workers/script/overlay_private.h"

/* Returns false unless the mutation gives hash fields a time to live. */
static bool
fix_field_time(struct slice mutation, uint64_t now_ms, struct buffer *out)
{
	struct field_change change;

	if (!field_change_open(mutation, &change) ||
	    (change.flags & FIELD_RELATIVE) == 0 || change.time_ms == 0)
		return false;
	change.time_ms = field_change_deadline(&change, now_ms);
	change.flags ^= FIELD_HAS_TIME;
	field_change_begin(out, &change);
	buffer_append_slice(out, elements_named(mutation).elements);
	return true;
}

/* Returns true if it has changed the command, which then borrows `mutation`. */
static bool
fix_command(struct command *command, uint64_t now_ms, struct buffer *mutation)
{
	bool has_ttl = (command->flags & COMMAND_EXPIRY_RELATIVE) != 0 &&
	    command->expiry_ms > 0 &&
	    command->expiry_ms < (int64_t)(TIME_MS_MAX - now_ms);

	if (has_ttl) {
		command->flags ^=
		    COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE;
		command->expiry_ms += (int64_t)now_ms;
	}
	buffer_clear(mutation, SIZE_MAX);
	if (command->op != COMMAND_ELEMENTS ||
	    !(fix_field_time(command->value, now_ms, mutation) ||
		ordered_fix_time(command->value, now_ms, mutation)))
		return has_ttl;
	command->value = buffer_slice(mutation);
	return true;
}

const struct batch_builder *
overlay_fix_times(struct overlay *overlay, const struct batch_builder *group)
{
	const struct batch_cursor first =
	    batch_builder_since(group, &(struct batch_mark){0});
	struct batch_cursor cursor = first;
	struct buffer mutation = {0};
	struct command command;
	bool has_time = false;
	bool has_room = true;
	bool group_end;

	if (overlay->shown_ms == overlay->now_ms)
		return group;
	while (!has_time && batch_cursor_next(&cursor, &command, &group_end))
		has_time = fix_command(&command, overlay->shown_ms, &mutation);
	batch_builder_reset(&overlay->timed_group);
	cursor = first;
	while (has_time && has_room &&
	    batch_cursor_next(&cursor, &command, &group_end)) {
		(void)fix_command(&command, overlay->shown_ms, &mutation);
		has_room = batch_builder_add(&overlay->timed_group, &command);
	}
	buffer_deinit(&mutation);
	if (!has_time || !has_room)
		return group;
	batch_builder_end_group(&overlay->timed_group);
	return &overlay->timed_group;
}
