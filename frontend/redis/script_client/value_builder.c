#include "frontend/redis/script_client/value_builder.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/key_space.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/random.h"
#include "common/engine/types/elements.h"
#include "frontend/core/session/reservations.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/redis/bulk/recipe_steps.h"
#include "frontend/redis/bulk/staged_value.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/script_client/script_call.h"
#include "frontend/core/session/staging.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_submit.h"

#define RETRY_MS 2U

/* The reservation outlasts the build, so that the transaction can commit. */
#define RESERVED_MS 6000U
#define RENEW_MS 1000U

/*
 * A script whose values differ in each run never uses what was built for it.
 * After this many unused builds, or builds in all, a transaction has to write
 * its collections by itself.
 */
#define UNUSED_BUILDS_MAX 4U
#define BUILDS_MAX 64U

/*
 * Writes that were in flight when the keys were reserved may spoil the first
 * builds. After later conflicts, the transaction times out as usual.
 */
#define FREE_CONFLICTS_MAX 3U

/*
 *   BUILDING --all steps applied--> RECORDING --receipt applied--> run again
 *       \--conflict, short disk--> DISCARDING --value deleted----> run again
 */
enum builder_state {
	BUILDER_BUILDING,
	BUILDER_RECORDING,
	BUILDER_DISCARDING,
};

struct value_builder {
	struct write_waiter waiter; /* first: it is the token */
	struct value_builders *builders;
	struct front *front;
	const struct tcp_store *store;
	struct script_call *call;
	enum builder_state state;
	struct arena memory; /* of the recipe */
	struct build_request request; /* borrows the notes of the call */
	struct recipe recipe;
	bool is_removal; /* cached, since finding out decodes all elements */
	struct recipe_steps *steps;
	struct recipe_step step;
	uint64_t step_count;
	struct buffer built_value; /* the staged key's value before the step */
	struct build_receipt receipt;
	struct buffer results; /* of the receipt */
	uint64_t sequence; /* of the last step that was applied */
	uint64_t reserved_ms; /* when the reservation was last renewed */
	struct loop_timer *timer;
	struct cold_wait cold;
	LIST_ENTRY(value_builder) link;
};

static void continue_build(void *context);

/* Ending */

static void
builder_free(struct value_builder *builder)
{
	LIST_REMOVE(builder, link);
	cold_reads_release(&builder->cold);
	loop_timer_close(builder->timer);
	recipe_steps_close(builder->steps);
	buffer_deinit(&builder->step.mutations);
	buffer_deinit(&builder->built_value);
	buffer_deinit(&builder->results);
	arena_deinit(&builder->memory);
	mem_free(builder);
}

static void
fail_build(struct value_builder *builder, const struct write_result *result)
{
	struct script_call *call = builder->call;
	const struct write_result failure = staging_failure(result);

	builder_free(builder);
	script_call_deliver(call, &failure);
}

static void
fail_with_error(struct value_builder *builder, const struct error *err)
{
	const struct write_result refusal = script_call_refusal(err);

	fail_build(builder, &refusal);
}

static void
run_transaction_again(struct value_builder *builder)
{
	struct value_builders *builders = builder->builders;
	struct script_call *call = builder->call;
	struct staged_values *staged = &call->staged;
	struct script_calls calls;

	if (builder->state == BUILDER_RECORDING)
		staged->build_count++;
	else
		staged->conflict_count++;
	if (staged->build_count >= BUILDS_MAX ||
	    staged->build_count > builder->request.ordinal + UNUSED_BUILDS_MAX)
		script_request_forbid_builds(&call->request);
	if (builder->state == BUILDER_RECORDING ||
	    staged->conflict_count <= FREE_CONFLICTS_MAX)
		call->due_ms = loop_now_ms(builder->front->loop) +
		    builder->front->limits.park_ms;
	else
		call->defeats++;
	builder_free(builder);
	buffer_deinit(&call->notes);
	if (call->resp->scripts.slow == call)
		call->resp->scripts.slow = NULL;
	TAILQ_INIT(&calls);
	TAILQ_INSERT_TAIL(&calls, call, link);
	builders->on_again(builders->context, &calls);
}

/* Writing */

static bool
add_mutations(const struct value_builder *builder, struct batch_builder *batch)
{
	struct slice rest = buffer_slice(&builder->step.mutations);
	struct slice mutation;

	while (sized_take(&rest, &mutation)) {
		const struct command command =
		    staged_key_mutation(&builder->receipt.key, mutation);

		if (!batch_builder_add(batch, &command))
			return false;
	}
	return true;
}

static bool
add_receipt(const struct value_builder *builder, struct batch_builder *batch)
{
	struct command put = staged_key_expiring(
	    staged_key_command(COMMAND_PUT, &builder->request.receipt_key));
	struct buffer receipt = {0};
	bool has_room;

	build_receipt_encode(&builder->receipt, &receipt);
	put.value = buffer_slice(&receipt);
	has_room = batch_builder_add(batch, &put);
	buffer_deinit(&receipt);
	return has_room;
}

/*
 * A marker lets the rebuild after a removal pass a short disk. The next command
 * detects a value that has expired. The last one renews its deadline, and its
 * result shows whether the value exists.
 */
static bool
add_group(struct batch_builder *batch, const void *source)
{
	const struct value_builder *builder = source;
	const struct staged_key *key = &builder->receipt.key;
	const struct command renewal =
	    staged_key_expiring(staged_key_command(COMMAND_EXPIRE, key));
	const struct command marker = growth_removal_marker();
	struct command first = renewal;

	if (builder->state == BUILDER_DISCARDING) {
		first = staged_key_command(COMMAND_DELETE, key);
		return batch_builder_add(batch, &first);
	}
	if (builder->is_removal && !batch_builder_add(batch, &marker))
		return false;
	first.flags |= COMMAND_IF_PRESENT;
	if (builder->receipt.has_value && !batch_builder_add(batch, &first))
		return false;
	if (builder->state == BUILDER_RECORDING)
		return add_receipt(builder, batch);
	return add_mutations(builder, batch) &&
	    batch_builder_add(batch, &renewal);
}

static void
send_group(struct value_builder *builder)
{
	struct error err;

	if (write_submit(builder->front->write_client, add_group, builder,
		&builder->waiter, &err) == STATUS_OK)
		return;
	if (err.code == STATUS_INVALID)
		(void)error_set(&err, STATUS_INVALID,
		    "an element exceeds the batch size limit of 64 MiB");
	fail_with_error(builder, &err);
}

/* The deletion also waits for the writes that were in flight before it. */
static void
discard_value(struct value_builder *builder)
{
	builder->state = BUILDER_DISCARDING;
	send_group(builder);
}

static void
count_results(struct value_builder *builder, const struct write_result *result)
{
	struct build_receipt *receipt = &builder->receipt;
	struct reply_cursor cursor = result->commands;
	uint32_t first =
	    (builder->is_removal ? 1U : 0U) + (receipt->has_value ? 1U : 0U);
	uint32_t last = result->group.command_count - 1;
	struct reply_command command;

	for (uint32_t i = 0; reply_cursor_next_command(&cursor, &command);
	     i++) {
		if (i == last) {
			receipt->has_value = command.affected;
		} else if (i >= first && builder->step.is_counted) {
			receipt->is_mutated |= command.affected;
			receipt->count += (uint64_t)resp_count_of(&command);
			if (command.old.size > 0 &&
			    builder->recipe.expression.type == VALUE_STREAM)
				sized_append(&builder->results, command.old);
		}
	}
	receipt->results = buffer_slice(&builder->results);
	builder->sequence = result->group.sequence + last;
}

/*
 * A removal chooses a rebuild while the disk has room, and the copy may use up
 * that room. The next run finds the disk short, and removes in place.
 */
static bool
may_remove_in_place(
    const struct value_builder *builder, const struct write_result *result)
{
	return result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_NO_SPACE && builder->is_removal &&
	    !builder->call->staged.has_lacked_space;
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct value_builder *builder = (struct value_builder *)waiter;
	bool is_evaluated = result->outcome == WRITE_EVALUATED;

	if (is_evaluated && result->group.result == GROUP_CONDITION_FAILED) {
		discard_value(builder);
	} else if (may_remove_in_place(builder, result)) {
		builder->call->staged.has_lacked_space = true;
		discard_value(builder);
	} else if (!is_evaluated || result->group.result != GROUP_APPLIED) {
		fail_build(builder, result);
	} else if (builder->state != BUILDER_BUILDING) {
		run_transaction_again(builder);
	} else {
		count_results(builder, result);
		continue_build(builder);
	}
}

/* Reading */

static enum status
open_built_value(
    struct value_builder *builder, struct value_view *out, struct error *err)
{
	const struct tcp_store *store = builder->store;
	struct tcp_entry entry = {.type = builder->recipe.expression.type};
	bool found = false;

	if (builder->receipt.has_value &&
	    store->ask(store->context, SYSTEM_DATABASE,
		staged_key_slice(&builder->receipt.key), &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (found != builder->receipt.has_value)
		return error_set(
		    err, STATUS_CONFLICT, "the staged value has expired");
	buffer_replace(&builder->built_value, entry.value);
	entry.value = buffer_slice(&builder->built_value);
	return value_view_open_copy(store, &entry, out)
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT, "the staged value cannot be read");
}

static enum status
read_step(struct value_builder *builder, struct error *err)
{
	struct value_view built;
	struct slice mutation;
	struct slice rest;

	if (recipe_check_inputs(&builder->recipe, builder->store, err) !=
		STATUS_OK ||
	    open_built_value(builder, &built, err) != STATUS_OK ||
	    recipe_steps_next(builder->steps, &built, &builder->step, err) !=
		STATUS_OK)
		return err->code;
	rest = buffer_slice(&builder->step.mutations);
	while (sized_take(&rest, &mutation))
		if (!elements_fit(mutation) || !elements_check(mutation))
			return error_set(err, STATUS_INVALID,
			    "an element has over %u bytes, or is malformed",
			    ELEMENT_BYTES_MAX);
	return STATUS_OK;
}

/* Returns COLD only if continue_build() will be called after the disk read. */
static enum status
read_step_or_wait(struct value_builder *builder, struct error *err)
{
	struct cold_reads *cold = builder->front->cold;
	enum status status = read_step(builder, err);

	if (status != STATUS_COLD ||
	    cold_reads_await(cold, &builder->cold, builder->step_count))
		return status;
	cold_reads_let_wait(cold, true);
	status = read_step(builder, err);
	cold_reads_let_wait(cold, false);
	return status;
}

static void
renew_reservation(struct value_builder *builder)
{
	struct script_call *call = builder->call;

	builder->reserved_ms = loop_now_ms(builder->front->loop);
	call->ticket = reservations_make(builder->front->reservations,
	    call->ticket, buffer_slice(&call->staged.reserved), RESERVED_MS);
}

/* A step needs room for its group, and a snapshot with the last step in it. */
static bool
can_continue(const struct value_builder *builder)
{
	struct front *front = builder->front;

	return view_reader_sequence(front->reader) >= builder->sequence &&
	    (write_client_admit_step(front->write_client) ||
		!write_client_is_open(front->write_client));
}

static void
continue_build(void *context)
{
	struct value_builder *builder = context;
	struct front *front = builder->front;
	enum status status;
	struct error err;

	if (builder->receipt.results.size > RECEIPT_RESULTS_BYTES_MAX) {
		(void)error_set(&err, STATUS_INVALID,
		    "a command that builds a new copy of its key returns at "
		    "most %u bytes; split it",
		    RECEIPT_RESULTS_BYTES_MAX);
		fail_with_error(builder, &err);
		return;
	}
	if (loop_now_ms(front->loop) >= builder->reserved_ms + RENEW_MS)
		renew_reservation(builder);
	if (recipe_steps_are_done(builder->steps)) {
		builder->state = BUILDER_RECORDING;
		send_group(builder);
		return;
	}
	front->is_fresh = false;
	status = front_refresh(front, &err);
	if (status == STATUS_OK && !can_continue(builder)) {
		loop_timer_start(builder->timer, RETRY_MS);
		return;
	}
	if (status == STATUS_OK) {
		bool was_shown = view_reader_show_held(front->reader,
		    builder->call->resp->session->waiter.passes_fences);

		status = read_step_or_wait(builder, &err);
		(void)view_reader_show_held(front->reader, was_shown);
	}
	builder->step_count += status == STATUS_OK;
	if (status == STATUS_OK && buffer_size(&builder->step.mutations) > 0)
		send_group(builder);
	else if (status == STATUS_OK)
		loop_timer_start(builder->timer, 0);
	else if (status == STATUS_CONFLICT)
		discard_value(builder);
	else if (status != STATUS_COLD)
		fail_with_error(builder, &err);
}

static void
on_disk_read(struct cold_wait *wait)
{
	struct value_builder *builder = (struct value_builder *)((char *)wait -
	    offsetof(struct value_builder, cold));

	loop_timer_start(builder->timer, 0);
}

/* Starting */

/* Notes the keys to reserve, and those to delete when the call ends. */
static void
note_keys(struct value_builder *builder)
{
	struct staged_values *staged = &builder->call->staged;
	struct slice rest = builder->request.keys;
	struct slice key;

	while (sized_take(&rest, &key))
		reservation_key_add(
		    &staged->reserved, builder->recipe.database, key);
	buffer_append_slice(
	    &staged->keys, staged_key_slice(&builder->receipt.key));
	buffer_append_slice(
	    &staged->keys, staged_key_slice(&builder->request.receipt_key));
}

static struct value_builder *
builder_create(struct value_builders *builders, struct script_call *call)
{
	struct value_builder *builder = mem_new(sizeof(*builder));
	uint64_t random[2];

	random_fill(random, sizeof(random));
	builder->waiter.on_result = on_result;
	builder->builders = builders;
	builder->front = builders->front;
	builder->store = &call->resp->tcp->store;
	builder->call = call;
	builder->receipt.key = staged_key_make(random[0], random[1]);
	builder->timer =
	    loop_timer_create(builders->front->loop, continue_build, builder);
	builder->cold.on_read = on_disk_read;
	LIST_INSERT_HEAD(&builders->all, builder, link);
	return builder;
}

bool
value_builder_start(struct value_builders *builders, struct script_calls *calls)
{
	struct script_call *call = TAILQ_FIRST(calls);
	struct value_builder *builder;
	struct slice request;
	struct error err;

	/* An aborted transaction is alone in its set. */
	if (call == NULL || TAILQ_NEXT(call, link) != NULL ||
	    !script_notes_find_build(buffer_slice(&call->notes), &request))
		return false;
	TAILQ_REMOVE(calls, call, link);
	builder = builder_create(builders, call);
	if (!build_request_decode(request, &builder->request) ||
	    !recipe_decode(builder->request.recipe, builder->store,
		&builder->memory, &builder->recipe)) {
		(void)error_set(&err, STATUS_BUSY,
		    "the script worker runs another release");
		fail_with_error(builder, &err);
		return true;
	}
	/* Later requests of the client wait, and those of others do not. */
	call->resp->scripts.slow = call;
	call->runs_alone = true;
	builder->is_removal = recipe_is_removal(&builder->recipe);
	builder->steps =
	    recipe_steps_create(&builder->recipe, &builders->loaded_bytes);
	note_keys(builder);
	renew_reservation(builder);
	loop_timer_start(builder->timer, 0);
	return true;
}

void
value_builders_close(struct value_builders *builders)
{
	struct value_builder *builder = LIST_FIRST(&builders->all);

	while (builder != NULL) {
		struct value_builder *next = LIST_NEXT(builder, link);
		struct script_call *call = builder->call;

		builder_free(builder);
		script_call_free(call);
		builder = next;
	}
}
