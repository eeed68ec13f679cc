#include "frontend/redis/commands/streams/delivery_budget.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/engine/types/elements.h"
#include "frontend/redis/commands/streams/delivery_size.h"
#include "common/engine/reader/tcp_store.h"

/* The sizes are those of delivery_size.h. */

/* The total for the streams of one command, or of one MULTI in a batch. */
#define SHARED_BYTES_MAX (8U << 20)

/* The total for the commands of one script, or of one MULTI in a worker. */
#define TRANSACTION_BYTES_MAX (16U << 20)

/*
 * Each stream delivers at least one entry. When such entries exceed the shared
 * size by this much, further streams are left for the next call.
 */
#define EXCESS_BYTES_MAX (8U << 20)

/* One pass over the commands of a request. */
struct plan {
	const struct tcp_store *store;
	size_t shared_bytes;
	size_t spent_bytes;
	size_t reply_bytes;
	uint32_t busy_count; /* of the streams that have entries to deliver */
	bool may_be_rewound; /* an XGROUP command has preceded */
	bool has_entries; /* a stream has delivered some */
	bool is_cut;
	bool is_cold;
};

static bool
open_change(const struct command *command, struct group_change *out)
{
	struct ordered_change ordered;

	return command->op == COMMAND_ELEMENTS &&
	    elements_list_type(command->value) == VALUE_STREAM &&
	    ordered_open(command->value, &ordered) &&
	    group_change_open(&ordered, out);
}

/* Returns false if the command delivers nothing. */
static bool
open_delivery(
    struct plan *plan, const struct command *command, struct group_change *out)
{
	if (!open_change(command, out))
		return false;
	plan->may_be_rewound |= out->op == ORDERED_GROUP;
	return out->op == ORDERED_DELIVER &&
	    (out->options & GROUP_CHECK_ONLY) == 0;
}

static struct delivery_size
measure_delivery(struct plan *plan, const struct command *command,
    const struct group_change *change, size_t allowed_bytes)
{
	const struct delivery_query query = {.command = command,
	    .change = change,
	    .allowed_bytes = allowed_bytes,
	    .may_be_rewound = plan->may_be_rewound};
	struct delivery_size size;
	struct error err;

	if (delivery_size_measure(plan->store, &query, &size, &err) ==
	    STATUS_COLD)
		plan->is_cold = true;
	return size;
}

/* Measures the deliveries as they are, but no further than the shared size. */
static void
measure_all(struct plan *plan, struct batch_cursor cursor)
{
	struct group_change change;
	struct delivery_size size;
	struct command command;
	bool is_end;

	while (batch_cursor_next(&cursor, &command, &is_end)) {
		if (!open_delivery(plan, &command, &change))
			continue;
		size = measure_delivery(plan, &command, &change,
		    u64_excess(plan->shared_bytes, plan->spent_bytes));
		plan->spent_bytes += size.bytes;
		plan->reply_bytes += size.reply_bytes;
		plan->busy_count += size.count > 0;
		plan->is_cut |= size.is_cut;
	}
}

/* Gives a stream an equal part of the rest. Returns false to leave it out. */
static bool
share_with(struct plan *plan, const struct command *command,
    struct group_change *change)
{
	size_t left = u64_excess(plan->shared_bytes, plan->spent_bytes);
	struct delivery_size size = measure_delivery(plan, command, change,
	    plan->busy_count > 0 ? left / plan->busy_count : left);

	if (size.count > 0 && plan->busy_count > 0)
		plan->busy_count--;
	if (change->variant == DELIVER_READ && size.bytes > 0 &&
	    (plan->has_entries || size.count == 0) &&
	    plan->spent_bytes + size.bytes >
		plan->shared_bytes + EXCESS_BYTES_MAX)
		return false;
	if (size.is_cut)
		change->count = (int64_t)size.count;
	plan->has_entries |= size.count > 0;
	plan->spent_bytes += size.bytes;
	plan->reply_bytes += size.reply_bytes;
	return true;
}

static bool
add_changed(struct batch_builder *batch, struct command command,
    const struct group_change *change)
{
	struct buffer mutation = {0};
	bool has_room;

	group_change_encode(change, &mutation);
	command.value = buffer_slice(&mutation);
	has_room = batch_builder_add(batch, &command);
	buffer_deinit(&mutation);
	return has_room;
}

/*
 * Adds a delivery, and the creation of its consumer, which precedes it in its
 * group. A stream that is left out is only checked for the group.
 */
static bool
add_delivery(struct plan *plan, const struct command *creation,
    const struct command *command, struct group_change *change,
    struct batch_builder *batch)
{
	bool is_included = share_with(plan, command, change);

	if (!is_included)
		change->options |= GROUP_CHECK_ONLY;
	return (!is_included || creation == NULL ||
		   batch_builder_add(batch, creation)) &&
	    add_changed(batch, *command, change);
}

/* Returns true if the next command is the delivery that `command` prepares. */
static bool
precedes_delivery(const struct command *command, struct batch_cursor rest)
{
	struct group_change change;
	struct command next;
	bool is_end;

	return open_change(command, &change) && change.op == ORDERED_CONSUMER &&
	    batch_cursor_next(&rest, &next, &is_end) &&
	    open_change(&next, &change) && change.op == ORDERED_DELIVER &&
	    (change.options & GROUP_CHECK_ONLY) == 0;
}

/* Copies the groups of a request, with lower counts unless `plan` is NULL. */
static bool
add_groups(
    struct plan *plan, struct batch_cursor cursor, struct batch_builder *batch)
{
	const struct batch_mark begun = batch_builder_mark(batch);
	bool is_joined = batch_cursor_transaction_size(cursor) > 1;
	struct group_change change;
	struct command creation;
	struct command command;
	bool is_end;

	while (batch_cursor_next(&cursor, &command, &is_end)) {
		bool creates = plan != NULL && !is_end &&
		    precedes_delivery(&command, cursor);

		creation = command;
		if (creates)
			CHECK(batch_cursor_next(&cursor, &command, &is_end));
		if (!(plan != NULL && open_delivery(plan, &command, &change)
			    ? add_delivery(plan, creates ? &creation : NULL,
				  &command, &change, batch)
			    : batch_builder_add(batch, &command)))
			return false;
		if (is_end)
			batch_builder_end_group(batch);
	}
	return !is_joined || batch_builder_join(batch, &begun);
}

static void
share_among_streams(struct plan *plan, struct batch_builder *batch,
    const struct batch_mark *begun)
{
	struct batch_cursor cursor = batch_builder_since(batch, begun);
	struct buffer copy = {0};
	struct slice bytes;

	buffer_append(&copy, cursor.next, (size_t)(cursor.end - cursor.next));
	bytes = buffer_slice(&copy);
	cursor = (struct batch_cursor){bytes.data, bytes.data + bytes.size};
	*plan = (struct plan){.store = plan->store,
	    .shared_bytes = plan->shared_bytes,
	    .busy_count = plan->busy_count};
	batch_builder_rewind(batch, begun);
	/* A count may take a few more bytes than a full batch has left. */
	if (!add_groups(plan, cursor, batch) || plan->is_cold) {
		batch_builder_rewind(batch, begun);
		CHECK(add_groups(NULL, cursor, batch));
	}
	buffer_deinit(&copy);
}

bool
delivery_budget_apply(struct delivery_budget *budget,
    const struct tcp_store *store, struct batch_builder *batch,
    const struct batch_mark *begun)
{
	size_t left = u64_excess(TRANSACTION_BYTES_MAX, budget->spent_bytes);
	struct plan plan = {.store = store,
	    .shared_bytes = left < SHARED_BYTES_MAX ? left : SHARED_BYTES_MAX};

	measure_all(&plan, batch_builder_since(batch, begun));
	if (!plan.is_cold &&
	    (plan.is_cut || plan.spent_bytes > plan.shared_bytes))
		share_among_streams(&plan, batch, begun);
	if (plan.is_cold)
		return false;
	budget->spent_bytes += plan.spent_bytes;
	budget->reply_bytes += plan.reply_bytes;
	return true;
}

void
delivery_budget_apply_blocking(struct delivery_budget *budget,
    const struct tcp_store *store, struct batch_builder *batch,
    const struct batch_mark *begun)
{
	struct tcp_store blocking = *store;

	blocking.ask = store->get;
	CHECK(delivery_budget_apply(budget, &blocking, batch, begun));
}
