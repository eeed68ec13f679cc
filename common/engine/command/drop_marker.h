/*
 * drop_marker - the command that FT.DROPINDEX DD writes before it deletes the
 * first document, so that kvctl backup log can find that moment.
 *
 * The marker deletes a range that never has a key. A restore up to the time of
 * a range deletion keeps the earlier writes of the same millisecond.
 */
#ifndef COMMON_ENGINE_COMMAND_DROP_MARKER_H
#define COMMON_ENGINE_COMMAND_DROP_MARKER_H

#include "common/base/text.h"
#include "common/codec/integer.h"
#include "common/engine/command/command.h"
#include "common/engine/command/system_keys.h"

/* The command borrows `bounds`, which must be empty. */
static inline struct command
drop_marker_make(uint8_t database, struct slice index, struct buffer *bounds)
{
	buffer_append_slice(bounds, slice_of_string(DROP_MARKER_KEY_PREFIX));
	buffer_append_byte(bounds, database);
	buffer_append_slice(bounds, index);
	buffer_append_byte(bounds, '\0');
	return (struct command){.op = COMMAND_DELETE_RANGE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of(buffer_slice(bounds).data, buffer_size(bounds) - 1),
	    .value = buffer_slice(bounds)};
}

/* Returns false for the start of any other range of the system database. */
static inline bool
drop_marker_decode(struct slice start, uint8_t *database, struct slice *index)
{
	*index = start;
	return text_take(index, DROP_MARKER_KEY_PREFIX) &&
	    u8_take(index, database);
}

#endif
