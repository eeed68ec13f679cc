#include "common/engine/command/growth.h"

#include "common/engine/command/format_floor.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/ordered_change.h"

/* It has the length of the key of a staged value. */
#define REMOVAL_MARKER_KEY STAGED_KEY_PREFIX "removal-rebuilds"

bool
growth_is_removal(const struct command *command)
{
	return command->op == COMMAND_ELEMENTS &&
	    elements_drain(command->value);
}

/*
 * A script's text, or a size limit, which may be what frees the disk. Also the
 * map of shards, by which clients are redirected.
 */
static bool
is_exempt_system_write(const struct command *command)
{
	return command->op == COMMAND_PUT &&
	    command->database == SYSTEM_DATABASE &&
	    (slice_starts_with(
		 command->key, slice_of_string(SHARD_KEY_PREFIX)) ||
		slice_starts_with(
		    command->key, slice_of_string(SCRIPT_KEY_PREFIX)) ||
		slice_starts_with(
		    command->key, slice_of_string(LIMIT_KEY_PREFIX)));
}

static bool
is_mutation(const struct command *command, enum value_type type, unsigned op)
{
	return command->op == COMMAND_ELEMENTS &&
	    elements_list_type(command->value) == type &&
	    (unsigned)elements_mutation_op(command->value) == op;
}

bool
growth_is_list_pop(const struct command *command)
{
	return is_mutation(command, VALUE_LIST, ORDERED_TAKE);
}

bool
growth_pushes_popped(const struct command *command)
{
	return is_mutation(command, VALUE_LIST, ORDERED_PUT) &&
	    (elements_list_flags(command->value) & LIST_TAKEN) != 0;
}

bool
growth_is_list_move(const struct command *command, const struct command *next)
{
	return growth_pushes_popped(next) && growth_is_list_pop(command) &&
	    command->database == next->database &&
	    (elements_list_flags(command->value) &
		(TAKE_TO_LEFT | TAKE_TO_RIGHT)) == 0;
}

/* SMOVE checks types by adding no member, and adds the one that it took. */
static bool
is_set_move(const struct command *last, const struct command *command)
{
	struct slice members;

	if (!is_mutation(command, VALUE_SET, ELEMENTS_PUT))
		return false;
	members = elements_named(command->value).elements;
	return members.size == 0 ||
	    (is_mutation(last, VALUE_SET, ELEMENTS_TAKE) &&
		slice_equal(members, elements_named(last->value).elements));
}

/* Call only for a command that adds. */
static bool
is_deadline_change(const struct command *command)
{
	return command->op == COMMAND_EXPIRE ||
	    command->op == COMMAND_PERSIST ||
	    is_mutation(command, VALUE_HASH, ELEMENTS_EXPIRE_FIELDS) ||
	    is_mutation(command, VALUE_HASH, ELEMENTS_GET_FIELDS);
}

static bool
creates_consumer(const struct command *command)
{
	return is_mutation(command, VALUE_STREAM, ORDERED_CONSUMER) &&
	    elements_add_bytes(command->value);
}

bool
growth_is_rename(const struct command *command, const struct command *next)
{
	return command->op == COMMAND_COPY && next->op == COMMAND_DELETE &&
	    next->database == command->source_database &&
	    slice_equal(next->key, command->value);
}

struct command
growth_removal_marker(void)
{
	return (struct command){.op = COMMAND_CHECK,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(REMOVAL_MARKER_KEY)};
}

bool
growth_is_removal_marker(const struct command *command)
{
	return command->op == COMMAND_CHECK &&
	    command->database == SYSTEM_DATABASE &&
	    slice_equal(command->key, slice_of_string(REMOVAL_MARKER_KEY));
}

/* HEXPIREAT or HGETEX with a deadline that has passed. */
static bool
deletes_fields(const struct command *command, uint64_t now_ms)
{
	struct field_change change;

	return command->op == COMMAND_ELEMENTS && is_deadline_change(command) &&
	    field_change_open(command->value, &change) &&
	    field_change_deadline(&change, now_ms) <= now_ms;
}

bool
growth_is_purge(const struct command *command)
{
	return command->op == COMMAND_PUT && command->expiry_ms == 0 &&
	    command->value.size == 0 &&
	    command->flags == (COMMAND_IF_ABSENT | COMMAND_EXPIRY_ABSOLUTE);
}

static bool
is_collect(const struct command *command)
{
	return command->op == COMMAND_ELEMENTS &&
	    elements_list_type(command->value) == VALUE_HASH &&
	    (elements_mutation_op(command->value) == ELEMENTS_COLLECT ||
		elements_mutation_op(command->value) == ELEMENTS_RECLAIM);
}

void
growth_count_add(
    struct growth_count *count, const struct command *command, uint64_t now_ms)
{
	const struct command *last = &count->last;

	/* All other writes wait for the floor, also the collector's. */
	if (format_floor_has_command(command)) {
		count->has_gc_command = true;
		return;
	}
	if (is_collect(command) || growth_is_purge(command))
		count->has_gc_command = true;
	else
		count->has_other_command = true;
	if (growth_is_rename(last, command))
		count->has_exempt = true;
	else if (last->op == COMMAND_COPY)
		count->is_unbounded = true;
	if (is_mutation(command, VALUE_STREAM, ORDERED_DELIVER)) {
		count->has_exempt = true;
		/* A delivery includes the creation of its consumer. */
		if (creates_consumer(last))
			count->added_bytes -= command_size(last);
	}
	count->has_removal_marker |= growth_is_removal_marker(command);
	if (!command_adds(command, now_ms) || deletes_fields(command, now_ms))
		count->removal_count += growth_is_removal(command);
	else if (growth_is_list_move(last, command) ||
	    is_set_move(last, command) || is_deadline_change(command) ||
	    is_exempt_system_write(command))
		count->has_exempt = true;
	else if (command_edits_bytes(command) ||
	    command->op == COMMAND_COMBINE || growth_pushes_popped(command))
		count->is_unbounded = true;
	else if (command->op != COMMAND_COPY)
		count->added_bytes += command_size(command);
	count->last = *command;
}

enum growth
growth_of_count(const struct growth_count *count)
{
	if (count->has_removal_marker)
		return GROWTH_DRAINS;
	if (count->is_unbounded || count->last.op == COMMAND_COPY ||
	    count->added_bytes >
		count->removal_count * GROWTH_BYTES_PER_REMOVAL)
		return GROWTH_ADDS;
	if (count->has_gc_command && !count->has_other_command)
		return GROWTH_COLLECTS;
	return count->added_bytes > 0 || count->has_exempt ? GROWTH_DRAINS
							   : GROWTH_NONE;
}

enum growth
growth_of_commands(struct batch_cursor commands, uint64_t now_ms)
{
	struct growth_count count = {0};
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		growth_count_add(&count, &command, now_ms);
	return growth_of_count(&count);
}
