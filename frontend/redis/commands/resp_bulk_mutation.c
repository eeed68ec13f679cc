#include "frontend/redis/commands/resp_bulk_mutation.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/tree_splice.h"
#include "frontend/redis/commands/resp_collections.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/resp_staged.h"
#include "common/protocols/resp/resp_writer.h"

/* Members that are added in many parts are rewritten this often at most. */
#define REWRITES_PER_PART 2U
#define SORTED_REWRITES_PER_PART 10U
#define TREE_LEVELS_MIN 3U

/* A pushed element is written to an end of its list, and then to a leaf. */
#define REWRITES_PER_PUSH 3U

/* XCLAIM changes three records for each id, and XACKDEL as many elements. */
#define REWRITES_PER_ID 3U

/* A frontend holds this many copies of a request that a worker runs. */
#define REQUEST_COPIES 6U

struct mutation_size {
	uint64_t count;
	uint64_t bytes;
};

static uint64_t
argument_bytes(const struct resp_call *call)
{
	uint64_t bytes = 0;

	for (uint32_t i = 2; i < call->count; i++)
		bytes += call->arguments[i].size;
	return bytes;
}

bool
resp_has_long_arguments(const struct resp_call *call)
{
	return argument_bytes(call) > VALUE_BYTES_MAX / 2;
}

/*
 * Estimates the bytes that storaged counts if no two members share a bucket. A
 * member of a sorted set may also move from one leaf of the tree to another.
 */
static uint64_t
scattered_bytes(const struct value_view *view, struct mutation_size size)
{
	uint64_t average =
	    (view->bytes + size.bytes) / (view->count + size.count);
	uint64_t bucket = 2 * (average > BUCKET_BYTES ? average : BUCKET_BYTES);
	uint64_t levels = value_view_shape(view).levels;
	uint64_t member = bucket;

	if (view->type == VALUE_STREAM)
		return size.count * REWRITES_PER_ID *
		    (view->is_large ? (levels + 1) * TREE_NODE_BYTES_MAX : 0);
	if (!value_type_is_collection(type_layout(view->type)->bucket_type))
		return REWRITES_PER_PUSH * size.bytes;
	if (levels < TREE_LEVELS_MIN)
		levels = TREE_LEVELS_MIN;
	if (view->type == VALUE_SORTED_SET)
		member =
		    BUCKET_BYTES + 2 * (bucket + levels * TREE_NODE_BYTES_MAX);
	return size.count * member + 2 * size.bytes;
}

/* Each part of a mutation rewrites a collection with buckets at most once. */
static bool
fits_in_place(const struct value_view *view, struct mutation_size size)
{
	uint64_t parts = size.bytes / ELEMENTS_BYTES_MAX + 1;
	uint64_t per_part = (view->bytes + size.bytes) *
	    (view->type == VALUE_SORTED_SET ? SORTED_REWRITES_PER_PART
					    : REWRITES_PER_PART);

	return scattered_bytes(view, size) <= REWRITTEN_BYTES_MAX ||
	    (view->type != VALUE_STREAM &&
		parts * per_part <= REWRITTEN_BYTES_MAX);
}

bool
resp_has_memory_to_offload(uint64_t bytes)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_DATA, &limit) != 0 ||
	    bytes <= limit.rlim_cur / REQUEST_COPIES;
}

bool
resp_has_bulk_arguments(const struct resp_call *call,
    const struct value_view *view, bool has_pending_writes)
{
	bool has_pairs = type_layout(view->type)->bucket_type == VALUE_HASH &&
	    (call->command->flags & CMD_DENYOOM) != 0;
	struct mutation_size size = {
	    .count = (call->count - 2) / (has_pairs ? 2 : 1),
	    .bytes = argument_bytes(call)};

	size.bytes += size.count * (2 + SCORE_BYTES);
	if (has_pending_writes
		? scattered_bytes(view, size) <= REWRITTEN_BYTES_MAX
		: fits_in_place(view, size))
		return false;
	return resp_has_memory_to_offload(size.bytes);
}

static struct mutation_size
size_of_mutation(struct slice mutation)
{
	struct mutation_size size = {.bytes = mutation.size};
	struct packed members = elements_named(mutation);
	struct element element;

	while (packed_next(&members, &element))
		size.count++;
	return size;
}

/* Writes the reply that the mutation's results would have had in place. */
static void
reply_with_results(struct resp_call *call, struct slice results)
{
	const struct resp_pending pending = {
	    .form = call->form, .is_resp3 = call->session->is_resp3};
	struct reply_command result = {.has_old = true};
	struct reply_builder builder;
	struct reply_cursor cursor;
	struct reply_group group;
	struct buffer bytes = {0};
	struct reply reply;
	struct error err;
	uint32_t count = 1;

	for (struct slice rest = results; sized_take(&rest, &result.old);)
		count++;
	reply_builder_start(&builder, &bytes, 1, 1, 1);
	reply_builder_begin_group(&builder, count);
	/* A group cannot be empty, but the results can. */
	reply_builder_add(&builder, &(struct reply_command){0});
	while (sized_take(&results, &result.old))
		reply_builder_add(&builder, &result);
	reply_builder_end_group(&builder);
	CHECK(reply_decode(reply_builder_finish(&builder), &reply, &err) ==
	    STATUS_OK);
	cursor = reply_cursor_at_start(&reply);
	CHECK(reply_cursor_next_group(&cursor, &group));
	resp_pending_reply(&pending, &group, &cursor, call->out);
	buffer_deinit(&bytes);
}

static enum answer
rebuild_with_mutation(struct resp_call *call, const struct recipe *recipe)
{
	const struct command target =
	    resp_staged_replacement(call, &recipe->expression.inputs->view);
	struct staged_value value;

	if (!resp_staged_find(call, recipe, &value))
		return ANSWER_REPLIED;
	if (call->form == PENDING_CLAIMED || call->form == PENDING_DELETIONS) {
		reply_with_results(call, value.receipt.results);
		call->form = PENDING_REPLIED;
	} else if (call->form != PENDING_OK && call->form != PENDING_REPLIED) {
		resp_write_integer(call->out,
		    (int64_t)(call->form == PENDING_LENGTH
			    ? value.count
			    : value.receipt.count));
		call->form = PENDING_REPLIED;
	}
	/* A SADD that adds nothing is not a change for WATCH, and no event. */
	return resp_staged_queue_move(
	    call, &value, value.receipt.is_mutated ? &target : NULL);
}

struct removed_member {
	double position; /* its score, or else the cursor of its bucket */
	struct element element;
};

static int
compare_positions(const void *left, const void *right)
{
	const struct removed_member *a = left;
	const struct removed_member *b = right;

	if (a->position != b->position)
		return a->position < b->position ? -1 : 1;
	return slice_compare(a->element.member, b->element.member);
}

/* A member that cannot be read is left to storaged, which reports that. */
static double
find_position(const struct value_view *view, struct slice member)
{
	struct element stored;
	struct error ignored;
	bool found;

	if (view->type != VALUE_SORTED_SET)
		return value_view_cursor(view, member);
	if (value_view_find(view, member, &stored, &found, &ignored) !=
		STATUS_OK ||
	    !found)
		return 0;
	return score_load(stored.value);
}

/*
 * Queues an SREM, HDEL or ZREM with its members in the order of their buckets
 * or leaves. Each is then rewritten once, and not by every part.
 */
static enum answer
remove_in_order(struct resp_call *call, const struct value_view *view,
    struct elements_cut cut, uint64_t count)
{
	struct removed_member *order = mem_new_array(count, sizeof(*order));
	struct buffer sorted = {0};
	struct packed rest = cut.rest;
	enum answer answer;

	for (uint64_t i = 0; i < count; i++) {
		CHECK(packed_next(&rest, &order[i].element));
		order[i].position =
		    find_position(view, order[i].element.member);
	}
	qsort(order, count, sizeof(*order), compare_positions);
	for (uint64_t i = 0; i < count; i++)
		element_append(&sorted, rest.type, &order[i].element);
	mem_free(order);
	cut.rest.elements = buffer_slice(&sorted);
	answer = resp_queue_parts(call, &cut);
	buffer_deinit(&sorted);
	return answer;
}

bool
resp_bulk_mutate(
    struct resp_call *call, struct slice mutation, enum answer *answer)
{
	struct resp_staging *staging = call->staging;
	enum value_type type = elements_list_type(mutation);
	struct set_input input = {0};
	struct mutation_size size;
	struct elements_cut cut;
	struct recipe recipe;

	if (staging == NULL || !resp_may_be_bulk(call) ||
	    !elements_cut(mutation, &cut))
		return false;
	*answer = ANSWER_REPLIED;
	if (!resp_open_collection(call, 1, 1U << type, &input.view))
		return true;
	size = size_of_mutation(mutation);
	recipe = recipe_copy(call->database, &input);
	recipe.mutation = mutation;
	if (!resp_staged_is_possible(call, &recipe) ||
	    !resp_are_elements_small(cut.rest))
		return false;
	/* Only trying shows if the members of a small change share buckets. */
	if (!staging->needs_fallback &&
	    (type == VALUE_STREAM || fits_in_place(&input.view, size) ||
		staging->is_disk_short ||
		input.view.bytes > REBUILD_RATIO_MAX * size.bytes)) {
		/* A rebuild cannot help an XCLAIM of a few large entries. */
		staging->has_fallback =
		    type != VALUE_STREAM || !fits_in_place(&input.view, size);
		/* A short disk may lack the room for a rebuild. */
		if (!staging->is_disk_short ||
		    (value_type_is_ordered(type) && type != VALUE_SORTED_SET) ||
		    elements_mutation_op(mutation) != ELEMENTS_REMOVE ||
		    elements_fit(mutation))
			return false;
		*answer = remove_in_order(call, &input.view, cut, size.count);
		return true;
	}
	*answer = rebuild_with_mutation(call, &recipe);
	return true;
}
