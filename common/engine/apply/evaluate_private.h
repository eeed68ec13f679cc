/*
 * evaluate_private - the state of one command of a batch. evaluate.c iterates
 * the groups, step.c evaluates each command, step_ownership.c checks its slot,
 * and look_ahead.c prefetches. The code of each type of value works on the same
 * state. Together they exceed the limit of a file.
 */
#ifndef COMMON_ENGINE_APPLY_EVALUATE_PRIVATE_H
#define COMMON_ENGINE_APPLY_EVALUATE_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/command.h"
#include "common/base/limits.h"
#include "common/engine/command/reply.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/apply/evaluation.h"

struct deferred_edits;
struct open_head;
struct cell;

/* The data that earlier commands of the group pass to later ones. */
struct taken {
	enum value_type type; /* of the popped elements */
	struct slice elements;
	uint64_t field_clock_ms; /* ELEMENTS_FIELD_CLOCK; 0: the batch's time */
	struct arena memory; /* of the elements, until the next pop */
	struct buffer spare; /* removed_elements.h reuses it */
	bool lacks_group; /* of consumers: GROUP_CONTINUES */
};

static inline void
taken_forget(struct taken *taken)
{
	taken->type = VALUE_STRING;
	taken->elements = SLICE_EMPTY;
	taken->lacks_group = false;
	taken->field_clock_ms = 0;
}

struct step {
	const struct evaluation *evaluation;
	struct expansion *expansion;
	struct arena *memory; /* until the next step */
	struct command command; /* its keys are those of the store */
	uint64_t hash;
	uint64_t sequence;
	bool present;
	bool lasts; /* the old value is not borrowed from the store */
	bool is_move; /* a COPY; the next command deletes the source */
	bool clears_all; /* a range deletion of all databases */
	struct entry entry; /* if present; else zeroes */
	/* If not NULL, the value is this, and `entry` may lack its bytes. */
	struct open_head *head;
	struct cell *cell; /* if not NULL, it has the value: inline_value.h */
	uint64_t version; /* of the large value that it had; 0: none */
	/* The earliest field deadline of its hash, even if that has expired. */
	uint64_t field_due_ms;
	struct taken *taken;
	struct deferred_edits *deferred; /* NULL outside a run of puts */
	struct reply_command reply;
};

/*
 * Looks up what the command needs, adds what it writes to the write set, and
 * sets the reply. *result is APPLIED, or why its group fails.
 */
enum status step_evaluate(
    struct step *step, enum group_result *result, struct error *err) MUST_CHECK;

/*
 * For any step that has failed with `err`. If that is a query of a logged batch
 * whose value cannot be read, answers it as unreadable and returns true.
 */
bool step_query_answer_unreadable(struct step *step, const struct error *err);

/*
 * Call before the command's keys are converted to their stored form, if the
 * evaluation has ownership. Returns false, with the result, for a foreign key.
 */
bool step_is_owned(struct step *step, enum group_result *result);

#define COMMANDS_AHEAD 32u

struct decoded_command {
	struct command command;
	const uint8_t *end; /* in the batch */
	bool is_group_end;
};

struct look_ahead {
	const struct deferred_edits *deferred;
	uint32_t count;
	uint32_t taken;
	struct decoded_command commands[COMMANDS_AHEAD];
};

/* Call at first, and whenever the cursor has been moved by other means. */
static inline void
look_ahead_forget(struct look_ahead *ahead)
{
	ahead->count = ahead->taken = 0;
}

void
look_ahead_fill(struct look_ahead *ahead, const struct evaluation *evaluation,
    struct batch_cursor cursor, struct arena *memory);

/* Returns the next command, which is borrowed until the next one is read. */
static inline const struct decoded_command *
look_ahead_peek(struct look_ahead *ahead, const struct evaluation *evaluation,
    struct batch_cursor cursor, struct arena *memory)
{
	if (ahead->taken == ahead->count)
		look_ahead_fill(ahead, evaluation, cursor, memory);
	return &ahead->commands[ahead->taken];
}

/* The same, and consumes the command. */
static inline const struct decoded_command *
look_ahead_take(struct look_ahead *ahead, const struct evaluation *evaluation,
    struct batch_cursor *cursor, struct arena *memory)
{
	cursor->next = look_ahead_peek(ahead, evaluation, *cursor, memory)->end;
	return &ahead->commands[ahead->taken++];
}

/* Looks up a stored key as of this point in the batch. */
enum status step_find(const struct evaluation *evaluation, struct slice key,
    struct entry *out, bool *present, struct error *err) MUST_CHECK;

/*
 * Takes the key's hash64(). *lasts: the entry is not borrowed from the store.
 */
enum status step_find_hashed(const struct evaluation *evaluation,
    struct slice key, uint64_t hash, struct entry *out, bool *present,
    bool *lasts, struct error *err) MUST_CHECK;

/* Returns the time by which the command expires the fields of hashes. */
uint64_t step_field_time(const struct step *step);

/* Writes the command's key. `value` must last until the end of the batch. */
void step_write_value(const struct step *step, enum value_type type,
    struct slice value, uint64_t deadline_ms);

/* Deletes the command's key. */
void step_write_tombstone(const struct step *step);

/* Checks evaluation.memory_bytes_max, which is not 0, and sets its flag. */
bool step_exceeds_memory(const struct step *step);

/*
 * Charges `size` bytes to the batch's limit on writes that it does not carry.
 */
static inline enum group_result
step_expand(const struct step *step, size_t size)
{
	struct expansion *expansion = step->expansion;

	if (UNLIKELY(step->evaluation->memory_bytes_max > 0) &&
	    step_exceeds_memory(step))
		return GROUP_TOO_LARGE;
	if (UNLIKELY(expansion->bytes + size > BATCH_EXPANSION_BYTES_MAX))
		return expansion->group_bytes + size > BATCH_EXPANSION_BYTES_MAX
		    ? GROUP_TOO_LARGE
		    : GROUP_REPLY_FULL;
	expansion->group_bytes += size;
	expansion->bytes += size;
	return GROUP_APPLIED;
}

/* Returns the absolute deadline of a command, which may be in the past. */
static inline int64_t
deadline_of(const struct command *command, uint64_t now_ms)
{
	int64_t sum;

	if ((command->flags & COMMAND_EXPIRY_ABSOLUTE) != 0)
		return command->expiry_ms;
	/* The time is not negative, so only the upper end can be passed. */
	if (__builtin_add_overflow((int64_t)now_ms, command->expiry_ms, &sum))
		return INT64_MAX;
	return sum;
}

static inline bool
sets_expiry(const struct command *command)
{
	return (command->flags &
		   (COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)) != 0;
}

/* Returns the entry of a PUT: a tombstone if its deadline has passed. */
static inline struct entry
entry_of_put(const struct command *command, uint64_t sequence, uint64_t now_ms)
{
	struct entry entry = {
	    .key = command->key,
	    .value = command->value,
	    .sequence = sequence,
	    .kind = ENTRY_PUT,
	};
	int64_t wanted;

	if (LIKELY(!sets_expiry(command)))
		return entry;
	wanted = deadline_of(command, now_ms);
	if (wanted > (int64_t)now_ms) {
		entry.deadline_ms = (uint64_t)wanted;
	} else {
		entry.kind = ENTRY_TOMBSTONE;
		entry.value = SLICE_EMPTY;
	}
	return entry;
}

#endif
