#include "common/engine/apply/evaluate.h"

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/command/read.h"
#include "common/engine/command/reply.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/key_query.h"
#include "common/engine/apply/apply.h"
#include "common/engine/apply/copy_budget.h"
#include "common/engine/apply/deferred_edits.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/held_value.h"
#include "common/engine/apply/ownership.h"
#include "common/engine/apply/write_limits.h"
#include "common/engine/apply/write_set.h"

/* More than a group's head and failure take, old values not included. */
#define GROUP_HEAD_BYTES_MAX 16

/* More than room_for() adds to the old value of a result. */
#define RESULT_HEAD_BYTES_MAX \
	(REPLY_HEADER_BYTES + GROUP_HEAD_BYTES_MAX + 4 * VARINT_BYTES_MAX)

/* A shorter run of puts gains nothing from deferring. Part of the format. */
#define UNDEFERRED_PUTS 4u

/* What is kept while a batch that reads is evaluated. */
struct state {
	const struct evaluation *evaluation;
	struct expansion expansion;
	struct reply_builder reply;
	uint64_t sequence; /* of the next command */
	bool checks_failed; /* the last group that others hang on did */
	bool ends_batch; /* later groups need the next slot table */
	bool has_move_step;
	struct look_ahead *ahead;
	struct taken taken;
	struct deferred_edits deferred;
	bool is_deferring;
	struct arena *memory; /* of a step */
	uint32_t unreadable_count; /* of queries */
	struct error *unreadable; /* why the last of them was */
};

/* Why a group was not applied. Zeroed: it was. */
struct failure {
	enum group_result result;
	uint32_t command; /* which one failed, from 0 */
	uint8_t reason;
	bool is_limit; /* group_hit_limit() */
};

static enum status evaluate_groups(struct state *state, struct error *err);

/* What stands for the spaces that the batch brings: key_space.h. */
static struct entry
last_entry(const struct evaluation *evaluation)
{
	return (struct entry){
	    .key = evaluation->last_key,
	    .value = evaluation->last_value,
	    .sequence = evaluation->first_sequence,
	    .kind = ENTRY_PUT,
	};
}

enum status
evaluate_end(const struct apply_store *store, const struct batch *batch,
    const struct apply_need *need, struct error *err)
{
	if (need->entries + need->ranges > 0 &&
	    store->reserve(store->context, need, err) != STATUS_OK)
		return err->code;
	return store->keep == NULL ? STATUS_OK
				   : store->keep(store->context, batch, err);
}

/* Fills the write set and the reply, and changes nothing in the store. */
static enum status
evaluate_batch(const struct evaluation *evaluation, bool is_strict,
    struct buffer *reply, struct apply_need *need, struct error *err)
{
	const struct batch *batch = evaluation->batch;
	const struct apply_store *store = evaluation->store;
	struct look_ahead ahead;
	struct error unreadable;
	struct state state = {
	    .evaluation = evaluation,
	    .expansion.is_strict = is_strict,
	    .ahead = &ahead,
	    .unreadable = &unreadable,
	    .memory = write_set_scratch(evaluation->writes),
	    .sequence = evaluation->first_sequence + 1,
	};
	enum status status;

	ahead.deferred = &state.deferred;
	look_ahead_forget(&ahead);
	if (store->hold == NULL)
		write_set_reset(evaluation->writes, batch->command_count + 1);
	if (evaluation->last_key.size > 0) {
		struct entry last = last_entry(evaluation);

		write_set_add(evaluation->writes, &last, hash64(last.key));
		write_set_commit(evaluation->writes);
	}
	reply_builder_start(&state.reply, reply, batch->origin.number,
	    evaluation->first_sequence, batch->group_count);
	status = evaluate_groups(&state, err);
	arena_clear(state.memory);
	arena_deinit(&state.taken.memory);
	buffer_deinit(&state.taken.spare);
	if (status != STATUS_OK)
		return status;
	*need = write_set_finish(evaluation->writes, store->hold == NULL);
	if (evaluation->expansion_bytes != NULL)
		*evaluation->expansion_bytes = state.expansion.bytes;
	(void)reply_builder_finish(&state.reply);
	return STATUS_OK;
}

enum status
evaluate_reading(const struct evaluation *evaluation, struct buffer *reply,
    struct error *err)
{
	const struct apply_store *store = evaluation->store;
	struct apply_need need;
	enum status status =
	    evaluate_batch(evaluation, false, reply, &need, err);

	/* An overlay has no memtable. The store checks its commit. */
	if (status == STATUS_OK && store->hold == NULL &&
	    UNLIKELY(!write_limits_admit(evaluation->writes, &need))) {
		buffer_clear(reply, SIZE_MAX);
		status = evaluate_batch(evaluation, true, reply, &need, err);
	}
	if (status == STATUS_OK)
		status = evaluate_end(store, evaluation->batch, &need, err);
	/* After a failure, the held values must not show the edits. */
	if (store->hold != NULL && status != STATUS_OK)
		write_set_undo(evaluation->writes);
	else if (store->hold != NULL)
		held_values_emit(evaluation->writes, store);
	else if (status == STATUS_OK)
		write_set_emit(evaluation->writes, store);
	return status;
}

/* Makes its keys those of the store; false if there is no place for one. */
static inline bool
locate(const struct evaluation *evaluation, struct command *command)
{
	return (!command_is(command->op, COMMAND_HAS_KEYS) &&
		   LIKELY(key_is_plain(command->database, command->key))) ||
	    key_space_locate(evaluation->spaces, command,
		write_set_memory(evaluation->writes));
}

/* Plain PUTs reach the store in groups, so that their cache misses overlap. */
#define PENDING_PUTS_MAX 32

struct pending_puts {
	size_t count;
	uint64_t hashes[PENDING_PUTS_MAX];
	struct entry entries[PENDING_PUTS_MAX];
};

static void
emit_pending(const struct apply_store *store, struct pending_puts *puts)
{
	if (puts->count > 1 && store->put_ahead != NULL)
		store->put_ahead(store->context, puts->hashes, puts->count);
	for (size_t i = 0; i < puts->count; i++)
		store->put(store->context, &puts->entries[i], puts->hashes[i]);
	puts->count = 0;
}

/* A plain PUT or DELETE_RANGE bypasses the write set. */
static void
emit_plain(const struct evaluation *evaluation, const struct command *command,
    uint64_t sequence, struct pending_puts *puts, struct reply_command *reply)
{
	const struct apply_store *store = evaluation->store;
	struct range_tombstone range = {command->key, command->value, sequence};
	struct entry *entry = &puts->entries[puts->count];

	if (command->op == COMMAND_DELETE_RANGE) {
		emit_pending(store, puts);
		store->delete_range(store->context, &range);
		return;
	}
	*entry = entry_of_put(command, sequence, evaluation->now_ms);
	reply->deadline_ms = entry->deadline_ms;
	puts->hashes[puts->count++] = hash64(entry->key);
	if (puts->count == PENDING_PUTS_MAX)
		emit_pending(store, puts);
}

static __attribute__((noinline)) void
refuse_foreign(struct reply_builder *builder)
{
	const struct reply_command refusal = {.reason = SHARD_FOREIGN_KEY};

	reply_builder_fail_group(builder, GROUP_REFUSED, 0, &refusal);
	reply_builder_end_group(builder);
}

enum status
evaluate_plain(const struct evaluation *evaluation, struct buffer *reply,
    struct error *err)
{
	const struct batch *batch = evaluation->batch;
	const struct apply_store *store = evaluation->store;
	bool has_last = evaluation->last_key.size > 0;
	const struct apply_need need = {
	    .entries = batch->command_count - batch->range_count + has_last,
	    .bytes = batch->data_bytes + evaluation->last_key.size +
		evaluation->last_value.size +
		key_space_growth(evaluation->spaces, batch),
	    .ranges = batch->range_count,
	};
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	uint64_t sequence = evaluation->first_sequence + 1;
	struct reply_builder builder;
	struct pending_puts puts;
	struct command command;
	bool group_end = true;

	puts.count = 0;
	if (evaluate_end(store, batch, &need, err) != STATUS_OK)
		return err->code;
	if (has_last) {
		struct entry last = last_entry(evaluation);

		store->put(store->context, &last, hash64(last.key));
	}
	reply_builder_start(&builder, reply, batch->origin.number,
	    evaluation->first_sequence, batch->group_count);
	/* Even a million results with deadlines are within a reply's limit. */
	for (;;) {
		struct reply_command result = {.affected = true};
		bool starts = group_end;
		struct batch_cursor here = cursor;

		if (!batch_cursor_next(&cursor, &command, &group_end))
			break;
		if (starts)
			reply_builder_begin_group(&builder,
			    group_end ? 1 : batch_cursor_group_size(here));
		if (UNLIKELY(evaluation->ownership != NULL) &&
		    !ownership_admits(evaluation, &command)) {
			refuse_foreign(&builder);
			sequence++;
			continue;
		}
		/* Only a range may be where no key can. */
		if (locate(evaluation, &command))
			emit_plain(
			    evaluation, &command, sequence, &puts, &result);
		sequence++;
		reply_builder_add(&builder, &result);
		if (group_end)
			reply_builder_end_group(&builder);
	}
	emit_pending(store, &puts);
	(void)reply_builder_finish(&builder);
	return STATUS_OK;
}

/*
 * Whether a result has room in the reply: APPLIED if it has, TOO_LARGE if its
 * group would not have with all of a reply for itself, else REPLY_FULL.
 */
static enum group_result
room_for(const struct state *state, size_t group_bytes, size_t more_bytes)
{
	size_t others = reply_builder_bytes(&state->reply) -
	    reply_builder_group_bytes(&state->reply);
	size_t all = group_bytes + more_bytes;

	if (REPLY_HEADER_BYTES + all > REPLY_BYTES_MAX)
		return GROUP_TOO_LARGE;
	return others + all > REPLY_BYTES_MAX ? GROUP_REPLY_FULL
					      : GROUP_APPLIED;
}

/*
 * Whether a copy takes the place of its source, as RENAME has it: the next
 * command of the group deletes that.
 */
static bool
is_move(const struct command *copy, struct batch_cursor cursor, bool group_end)
{
	struct command next;

	return copy->op == COMMAND_COPY && !group_end &&
	    batch_cursor_next(&cursor, &next, &group_end) &&
	    next.op == COMMAND_DELETE &&
	    (next.flags & ~(uint32_t)COMMAND_IF_CHECKED) == 0 &&
	    next.database == copy->source_database &&
	    slice_equal(next.key, copy->value) &&
	    !(copy->database == next.database &&
		slice_equal(copy->key, next.key));
}

/* Whether it deletes all that clients have. */
static bool
is_for_all(const struct command *command)
{
	return command->op == COMMAND_DELETE_RANGE && command->database == 0 &&
	    command->key.size + command->value.size == 0;
}

/* Returns false, with the result, if the command must not be evaluated. */
static __attribute__((noinline)) bool
is_owned(struct state *state, struct step *step, enum group_result *result)
{
	/* The rest of its group or transaction would use an outdated table. */
	if (UNLIKELY(state->has_move_step)) {
		step->reply.reason = SHARD_WRONG_SLOT_TABLE;
		*result = GROUP_REFUSED;
		return false;
	}
	if (UNLIKELY(step->command.op == COMMAND_SLOTS)) {
		state->ends_batch = true;
		state->has_move_step = step->command.delta != SLOTS_ASSIGN;
	}
	return step_is_owned(step, result);
}

/* The first group of a batch would get no further in the next batch. */
static enum group_result
unless_first(const struct state *state, enum group_result result)
{
	return result == GROUP_REPLY_FULL && state->reply.answered_count == 0
	    ? GROUP_TOO_LARGE
	    : result;
}

static inline bool
has_copied_enough(const struct state *state)
{
	return copy_budget_exceeds(
	    state->evaluation, &state->expansion, COPY_BATCH_BYTES_MAX);
}

/* Checks the size of the writes, and keeps the versions that a read sees. */
static inline void
finish_step(struct state *state, struct step *step, enum group_result *result)
{
	if (UNLIKELY(state->expansion.is_strict) && *result == GROUP_APPLIED)
		*result = unless_first(state,
		    write_limits_check_command(state->evaluation->writes,
			step->sequence, &state->expansion, &step->reply));
	if (!command_is_read(&step->command) ||
	    (command_is_query(&step->command) && step->reply.has_old))
		return;
	/* The reader may continue in the store, as of this command. */
	write_set_keep(state->evaluation->writes);
	/* So in a transaction, each read makes the next edits copy again. */
	if (has_copied_enough(state))
		*result = unless_first(state, GROUP_REPLY_FULL);
}

/*
 * Returns true if a failed step was only a query, which is now answered. A node
 * that can read the value may give no answer, and then keeps the versions.
 */
static __attribute__((noinline)) bool
skip_unreadable_query(
    struct state *state, struct step *step, const struct error *err)
{
	if (!step_query_answer_unreadable(step, err))
		return false;
	write_set_keep(state->evaluation->writes);
	state->unreadable_count++;
	*state->unreadable = *err;
	return true;
}

/*
 * The true answers of unreadable queries matter only near the limits of a
 * batch. There it fails, since other nodes might apply it differently.
 */
static __attribute__((noinline)) enum status
check_unreadable_queries(
    const struct state *state, const struct step *step, struct error *err)
{
	uint64_t reply_bytes = reply_builder_bytes(&state->reply) +
	    step->reply.old.size +
	    (uint64_t)state->unreadable_count *
		(KEY_ANSWER_HEAD_BYTES_MAX + KEY_ANSWER_ELEMENT_BYTES_MAX);

	if (!state->expansion.is_strict && reply_bytes <= REPLY_BYTES_MAX / 2 &&
	    state->expansion.copied_bytes <= COPY_RESIZE_BYTES_MAX)
		return STATUS_OK;
	*err = *state->unreadable;
	return err->code;
}

/* Takes one command of a group; *result is APPLIED if it went well. */
static enum status
take_step(struct state *state, struct batch_cursor *cursor, struct step *step,
    enum group_result *result, struct error *err)
{
	const struct decoded_command *next = look_ahead_take(
	    state->ahead, state->evaluation, cursor, state->memory);

	if (state->memory->size_bytes > 0)
		arena_clear(state->memory);
	/* Sets the fields one by one, which is faster than clearing them. */
	step->evaluation = state->evaluation;
	step->expansion = &state->expansion;
	step->memory = state->memory;
	step->command = next->command;
	step->sequence = state->sequence;
	step->hash = step->version = step->field_due_ms = 0;
	step->present = step->lasts = false;
	step->entry = (struct entry){0};
	step->head = NULL;
	step->cell = NULL;
	step->taken = &state->taken;
	step->deferred = state->is_deferring ? &state->deferred : NULL;
	step->reply = (struct reply_command){0};
	step->is_move = is_move(&step->command, *cursor, next->is_group_end);
	step->clears_all = is_for_all(&step->command);
	state->sequence++;
	if (state->checks_failed &&
	    (step->command.flags & COMMAND_IF_CHECKED) != 0) {
		*result = GROUP_CONDITION_FAILED;
		return STATUS_OK;
	}
	if (UNLIKELY(state->evaluation->ownership != NULL) &&
	    !is_owned(state, step, result))
		return STATUS_OK;
	if (!locate(state->evaluation, &step->command)) {
		/* There is nothing to delete where no key can be. */
		step->reply.affected = true;
		*result = step->command.op == COMMAND_DELETE_RANGE
		    ? GROUP_APPLIED
		    : GROUP_NO_PLACE;
		return STATUS_OK;
	}
	if (step_evaluate(step, result, err) != STATUS_OK &&
	    !skip_unreadable_query(state, step, err))
		return err->code;
	if (UNLIKELY(state->unreadable_count > 0) &&
	    check_unreadable_queries(state, step, err) != STATUS_OK)
		return err->code;
	finish_step(state, step, result);
	if (LIKELY(reply_builder_bytes(&state->reply) + step->reply.old.size +
		    RESULT_HEAD_BYTES_MAX <=
		REPLY_BYTES_MAX))
		return STATUS_OK;
	if (*result == GROUP_APPLIED)
		*result =
		    room_for(state, reply_builder_group_bytes(&state->reply),
			reply_command_bytes(&step->reply));
	else if (*result == GROUP_CONDITION_FAILED &&
	    room_for(state, GROUP_HEAD_BYTES_MAX,
		reply_command_bytes(&step->reply)) != GROUP_APPLIED)
		*result = GROUP_REPLY_FULL;
	return STATUS_OK;
}

/* Ends the open group. `reply` is the result of its failed command. */
static void
fail_group(struct state *state, const struct failure *failure,
    const struct reply_command *reply)
{
	enum group_result result = failure->result;

	if (result == GROUP_REPLY_FULL) {
		reply_builder_discard_group(&state->reply);
		return;
	}
	reply_builder_fail_group(&state->reply, result, failure->command,
	    result == GROUP_CONDITION_FAILED || result >= GROUP_WRONG_TYPE
		? reply
		: NULL);
	reply_builder_end_group(&state->reply);
}

/* Whether others may hang on the group that has it: one does not itself. */
static bool
is_check(const struct command *command)
{
	return command->op == COMMAND_CHECK &&
	    (command->flags & COMMAND_IF_CHECKED) == 0;
}

static enum status
evaluate_group(struct state *state, struct batch_cursor *cursor,
    struct failure *failure, struct error *err)
{
	uint32_t command_count = batch_cursor_group_size(*cursor);
	enum group_result result = GROUP_APPLIED;
	bool has_check = false;
	uint32_t done = 0;
	struct step step;

	*failure = (struct failure){0};
	if (reply_builder_bytes(&state->reply) + GROUP_HEAD_BYTES_MAX >
	    REPLY_BYTES_MAX) {
		failure->result = GROUP_REPLY_FULL;
		failure->is_limit = true;
		return STATUS_OK;
	}
	state->expansion.group_bytes = 0;
	taken_forget(&state->taken);
	reply_builder_begin_group(&state->reply, command_count);
	for (; done < command_count; done++) {
		if (take_step(state, cursor, &step, &result, err) != STATUS_OK)
			return err->code;
		has_check |= is_check(&step.command);
		if (result != GROUP_APPLIED)
			break;
		reply_builder_add(&state->reply, &step.reply);
	}
	if (result == GROUP_APPLIED) {
		/* A store that holds values may still refuse the group. */
		if (state->evaluation->store->hold == NULL)
			write_set_commit(state->evaluation->writes);
		state->checks_failed &= !has_check;
		reply_builder_end_group(&state->reply);
		return STATUS_OK;
	}
	*failure = (struct failure){.result = result,
	    .command = done,
	    .reason = step.reply.reason,
	    .is_limit = group_hit_limit(result, step.reply.reason,
		step.command.op == COMMAND_OVERWRITE)};
	/* The reply may borrow from the writes that are undone. */
	fail_group(state, failure, &step.reply);
	write_set_undo(state->evaluation->writes);
	/* The commands behind the failed one keep their sequences. */
	while (++done < command_count) {
		has_check |= is_check(&look_ahead_take(
		    state->ahead, state->evaluation, cursor, state->memory)
					   ->command);
		state->sequence++;
	}
	state->checks_failed |= has_check;
	return STATUS_OK;
}

/* Where a transaction starts, in the batch and in the reply. */
struct transaction {
	struct batch_cursor cursor;
	uint32_t group_count;
	uint64_t sequence;
	uint32_t answered_count;
	size_t reply_bytes;
};

static struct transaction
begin_transaction(
    struct state *state, struct batch_cursor cursor, uint32_t group_count)
{
	write_set_begin_transaction(state->evaluation->writes);
	return (struct transaction){.cursor = cursor,
	    .group_count = group_count,
	    .sequence = state->sequence,
	    .answered_count = state->reply.answered_count,
	    .reply_bytes = reply_builder_bytes(&state->reply)};
}

/* Discards the writes and the replies of a transaction. */
static void
undo_transaction(struct state *state, const struct transaction *transaction)
{
	write_set_abort_transaction(state->evaluation->writes);
	reply_builder_rewind(&state->reply, transaction->answered_count,
	    transaction->reply_bytes);
	look_ahead_forget(state->ahead);
}

/*
 * Replies that group number `culprit` of an aborted transaction has failed with
 * `cause`, and the others by a condition. Returns the position after the last.
 */
static struct batch_cursor
reply_aborted(struct state *state, const struct transaction *transaction,
    uint32_t culprit, const struct failure *cause)
{
	static const struct failure other = {.result = GROUP_CONDITION_FAILED};
	const struct reply_command reply = {.reason = cause->reason};
	struct batch_cursor cursor = transaction->cursor;

	state->sequence = transaction->sequence;
	for (uint32_t i = 0; i < transaction->group_count; i++) {
		uint32_t command_count = 0;
		struct command command;
		bool group_end = false;

		for (; !group_end; command_count++) {
			CHECK(batch_cursor_next(&cursor, &command, &group_end));
			state->checks_failed |= is_check(&command);
		}
		state->sequence += command_count;
		reply_builder_begin_group(&state->reply, command_count);
		fail_group(state, i == culprit ? cause : &other, &reply);
	}
	return cursor;
}

/*
 * Undoes a transaction whose group number `culprit` has hit a limit. If it may
 * fit into another batch, *failure becomes REPLY_FULL and it gets no reply.
 */
static void
abort_transaction(struct state *state, const struct transaction *transaction,
    uint32_t culprit, struct batch_cursor *cursor, struct failure *failure)
{
	size_t reply_bytes = transaction->reply_bytes +
	    (size_t)transaction->group_count * GROUP_HEAD_BYTES_MAX;

	undo_transaction(state, transaction);
	if (reply_bytes > REPLY_BYTES_MAX)
		failure->result = GROUP_REPLY_FULL;
	else if (failure->result == GROUP_REPLY_FULL &&
	    transaction->answered_count == 0)
		failure->result = GROUP_TOO_LARGE;
	if (failure->result != GROUP_REPLY_FULL)
		*cursor = reply_aborted(state, transaction, culprit, failure);
}

/*
 * Evaluates joined groups: FORMAT.md of common/engine/command, "Transactions".
 */
static __attribute__((noinline)) enum status
evaluate_transaction(struct state *state, struct batch_cursor *cursor,
    uint32_t group_count, struct failure *failure, struct error *err)
{
	const struct transaction transaction =
	    begin_transaction(state, *cursor, group_count);

	for (uint32_t i = 0; i < group_count; i++) {
		if (evaluate_group(state, cursor, failure, err) != STATUS_OK)
			return err->code;
		if (failure->is_limit) {
			abort_transaction(
			    state, &transaction, i, cursor, failure);
			return STATUS_OK;
		}
	}
	write_set_end_transaction(state->evaluation->writes);
	return STATUS_OK;
}

/* Runs of puts: deferred_edits.h */

/* Returns the next command if it is a group that may be part of a run. */
static inline const struct command *
peek_put(struct state *state, struct batch_cursor cursor)
{
	const struct decoded_command *next = look_ahead_peek(
	    state->ahead, state->evaluation, cursor, state->memory);

	return next->command.op == COMMAND_ELEMENTS && next->is_group_end &&
		deferred_edits_accept(&next->command)
	    ? &next->command
	    : NULL;
}

static bool
run_continues(struct state *state, const struct command *first,
    struct batch_cursor cursor, const struct failure *last)
{
	const struct command *next;

	if (last->result != GROUP_APPLIED || cursor.next == cursor.end ||
	    has_copied_enough(state))
		return false;
	next = peek_put(state, cursor);
	return next != NULL && next->database == first->database &&
	    slice_equal(next->key, first->key) &&
	    batch_cursor_transaction_size(cursor) == 1;
}

/* Applies the edits as a part of the last command that changed the set. */
static enum status
apply_deferred(struct state *state, const struct command *first,
    enum group_result *result, struct error *err)
{
	struct step step = {.evaluation = state->evaluation,
	    .expansion = &state->expansion,
	    .memory = state->memory,
	    .command = *first,
	    .sequence = state->deferred.sequence,
	    .taken = &state->taken,
	    .deferred = &state->deferred};

	state->deferred.are_due = true;
	CHECK(locate(state->evaluation, &step.command));
	if (step_evaluate(&step, result, err) != STATUS_OK ||
	    (state->unreadable_count > 0 &&
		check_unreadable_queries(state, &step, err) != STATUS_OK))
		return err->code;
	if (*result == GROUP_APPLIED)
		write_set_commit(state->evaluation->writes);
	else
		write_set_undo(state->evaluation->writes);
	return STATUS_OK;
}

/* Counts the groups. *result is APPLIED if they and their edits all were. */
static enum status
try_deferring(struct state *state, const struct command *first,
    struct batch_cursor *cursor, uint32_t *group_count,
    enum group_result *result, struct error *err)
{
	struct failure failure;

	do {
		if (evaluate_group(state, cursor, &failure, err) != STATUS_OK)
			return err->code;
		++*group_count;
	} while (!deferred_edits_are_full(&state->deferred) &&
	    run_continues(state, first, *cursor, &failure));
	*result = failure.result;
	return *result == GROUP_APPLIED && state->deferred.version != 0
	    ? apply_deferred(state, first, result, err)
	    : STATUS_OK;
}

/*
 * The edits can hit a limit or a damaged node after their commands have been
 * answered. The commands are then evaluated again one by one, which finds those
 * that fail.
 */
static enum status
evaluate_deferring(struct state *state, const struct command *first,
    struct batch_cursor *cursor, struct failure *failure, struct error *err)
{
	struct transaction run = begin_transaction(state, *cursor, 0);
	const struct expansion expansion = state->expansion;
	enum group_result result = GROUP_APPLIED;
	enum status status;

	state->is_deferring = true;
	status =
	    try_deferring(state, first, cursor, &run.group_count, &result, err);
	state->is_deferring = false;
	deferred_edits_deinit(&state->deferred);
	if (status != STATUS_OK)
		return status;
	if (result == GROUP_APPLIED) {
		write_set_end_transaction(state->evaluation->writes);
		return STATUS_OK;
	}
	undo_transaction(state, &run);
	state->expansion = expansion;
	state->sequence = run.sequence;
	*cursor = run.cursor;
	while (run.group_count-- > 0 && failure->result != GROUP_REPLY_FULL)
		if (evaluate_group(state, cursor, failure, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

static __attribute__((noinline)) enum status
evaluate_run(struct state *state, struct batch_cursor *cursor,
    struct failure *failure, struct error *err)
{
	const struct command first = *peek_put(state, *cursor);

	for (uint32_t i = 0; i < UNDEFERRED_PUTS; i++) {
		if (evaluate_group(state, cursor, failure, err) != STATUS_OK)
			return err->code;
		if (!run_continues(state, &first, *cursor, failure))
			return STATUS_OK;
	}
	return evaluate_deferring(state, &first, cursor, failure, err);
}

/* Evaluates the groups of the batch, up to the first that has no room. */
static enum status
evaluate_groups(struct state *state, struct error *err)
{
	const struct batch *batch = state->evaluation->batch;
	bool may_join = (batch->features & FEATURE_APPLY_V2) != 0;
	/* A store that holds values commits the write set itself. */
	bool may_defer = state->evaluation->is_apply_v3 &&
	    state->evaluation->store->hold == NULL &&
	    !state->expansion.is_strict;
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct failure failure = {0};
	enum status status = STATUS_OK;

	while (cursor.next < cursor.end && status == STATUS_OK &&
	    failure.result != GROUP_REPLY_FULL && !state->ends_batch &&
	    !has_copied_enough(state)) {
		uint32_t count =
		    may_join ? batch_cursor_transaction_size(cursor) : 1;

		if (count > 1)
			status = evaluate_transaction(
			    state, &cursor, count, &failure, err);
		else if (may_defer && peek_put(state, cursor) != NULL)
			status = evaluate_run(state, &cursor, &failure, err);
		else
			status = evaluate_group(state, &cursor, &failure, err);
	}
	return status;
}
