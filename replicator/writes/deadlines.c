#include "replicator/writes/deadlines.h"

#include "common/engine/command/batch.h"
#include "common/engine/shard/move_step.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"

static uint64_t
bit_of(uint64_t period)
{
	return UINT64_C(1) << period % 64;
}

static uint64_t *
word_of(struct deadlines *deadlines, uint64_t period)
{
	return &deadlines->periods[period % DEADLINE_PERIODS / 64];
}

static void
set(struct deadlines *deadlines, uint64_t period)
{
	*word_of(deadlines, period) |= bit_of(period);
	if (deadlines->next == 0 || period < deadlines->next)
		deadlines->next = period;
}

/* The time at which a batch is noted. */
struct note_time {
	uint64_t now_ms; /* monotonic */
	uint64_t wall_ms;
};

static void
note_deadline(struct deadlines *deadlines, const struct note_time *time,
    uint64_t deadline_ms)
{
	uint64_t ttl_ms = deadline_ms - time->wall_ms;

	/* The batch may be stamped up to a period later. */
	if (deadline_ms > time->wall_ms &&
	    ttl_ms < (DEADLINE_PERIODS - 4) * DEADLINE_PERIOD_MS)
		set(deadlines,
		    (time->now_ms + ttl_ms) / DEADLINE_PERIOD_MS + 2);
}

static void
note_each_field(struct deadlines *deadlines, const struct note_time *time,
    struct packed fields)
{
	struct hash_field field;

	while (hash_field_next(&fields, &field))
		note_deadline(deadlines, time, field.deadline_ms);
}

static void
note_fields(struct deadlines *deadlines, const struct note_time *time,
    struct slice mutation)
{
	struct field_change change;

	if (elements_list_type(mutation) == VALUE_TIMED_HASH) {
		note_each_field(deadlines, time, elements_named(mutation));
	} else if (field_change_open(mutation, &change) &&
	    change.op < ELEMENTS_RECLAIM &&
	    (change.flags & FIELD_HAS_TIME) != 0) {
		note_deadline(deadlines, time,
		    field_change_deadline(&change, time->wall_ms));
	}
}

static void
note_piece(struct deadlines *deadlines, const struct note_time *time,
    const struct command *command)
{
	struct move_entry entry;
	struct move_step step;
	struct packed fields;

	if (!move_step_decode(command, &step))
		return;
	while (
	    step.entries.size > 0 && move_entry_decode(&step.entries, &entry)) {
		note_deadline(deadlines, time, entry.deadline_ms);
		/* An inline hash, or a bucket of a large one. */
		if (hash_has_deadlines(entry.type, entry.value) &&
		    packed_open(entry.value, &fields))
			note_each_field(deadlines, time, fields);
	}
}

bool
deadlines_may_be_in(const struct batch *batch)
{
	return batch->expires ||
	    (batch->features & (FEATURE_FIELD_EXPIRY | FEATURE_SHARDS)) != 0;
}

void
deadlines_note(struct deadlines *deadlines, const struct batch *batch,
    uint64_t now_ms, uint64_t wall_ms)
{
	const struct note_time time = {now_ms, wall_ms};
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command command;
	bool group_end;

	deadlines_pass(deadlines, now_ms);
	while (batch_cursor_next(&cursor, &command, &group_end)) {
		bool is_relative =
		    (command.flags & COMMAND_EXPIRY_RELATIVE) != 0;

		if (command.expiry_ms > 0)
			note_deadline(deadlines, &time,
			    (uint64_t)command.expiry_ms +
				(is_relative ? wall_ms : 0));
		if (command.op == COMMAND_ELEMENTS)
			note_fields(deadlines, &time, command.value);
		else if (command.op == COMMAND_SLOTS &&
		    command.delta == SLOTS_PIECE)
			note_piece(deadlines, &time, &command);
	}
}

uint64_t
deadlines_next_ms(const struct deadlines *deadlines)
{
	return deadlines->next == 0 ? UINT64_MAX
				    : deadlines->next * DEADLINE_PERIOD_MS;
}

/* Returns the first set period after those that have passed; 0 if none. */
static uint64_t
find_next(struct deadlines *deadlines)
{
	for (uint64_t i = 1; i <= DEADLINE_PERIODS; i++) {
		uint64_t period = deadlines->passed + i;
		uint64_t word = *word_of(deadlines, period);

		if ((word & bit_of(period)) != 0)
			return period;
		/* The rest of a word at once. */
		if (word == 0)
			i += 63 - period % 64;
	}
	return 0;
}

void
deadlines_pass(struct deadlines *deadlines, uint64_t now_ms)
{
	uint64_t passed = now_ms / DEADLINE_PERIOD_MS;

	if (deadlines->next == 0 || passed < deadlines->next) {
		deadlines->passed = passed;
		return;
	}
	for (uint64_t period = deadlines->next;
	     period <= passed && period < deadlines->next + DEADLINE_PERIODS;
	     period++)
		*word_of(deadlines, period) &= ~bit_of(period);
	deadlines->passed = passed;
	deadlines->next = find_next(deadlines);
}
