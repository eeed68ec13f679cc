#include "frontend/redis/commands/collections/resp_bulk.h"

#include "common/codec/decimal.h"
#include "common/base/limits.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/redis/commands/collections/resp_bulk_pop.h"
#include "frontend/redis/commands/resp_collections.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "frontend/redis/commands/resp_staged.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* storaged deletes this many buckets and leaves in about 100 ms. */
#define QUICK_REMOVAL_ENTRIES_MAX 40000U

/* With pending writes, a SPOP of more members may find a much larger set. */
#define BLIND_POP_COUNT_MAX 128U

/* This many pending entries can be deleted in place, however scattered. */
#define QUICK_PENDING_COUNT_MAX 4096U

/* A range of so small a set counts as all its members, which saves a search. */
#define UNSEARCHED_COUNT_MAX 64U

/* The header of a range removal, and the lengths and scores of its bounds. */
#define RANGE_OVERHEAD_BYTES 32U

/* Ranges of sorted sets */

enum range_removal {
	REMOVAL_IN_PLACE,
	REMOVAL_BY_DELETE,
	REMOVAL_BY_REBUILD,
};

static enum range_removal
choose_removal(const struct value_view *set, uint64_t count, bool is_disk_short)
{
	uint64_t all_buckets = value_view_shape(set).bucket_count;
	uint64_t buckets = count < all_buckets ? count : all_buckets;
	/* Leaves have about twice the size of buckets. */
	uint64_t leaves = count * all_buckets / set->count / 2;

	if (buckets + leaves <= QUICK_REMOVAL_ENTRIES_MAX)
		return REMOVAL_IN_PLACE;
	if (count == set->count)
		return REMOVAL_BY_DELETE;
	/* A new version needs room before the old one is freed. */
	if (buckets * BUCKET_BYTES <= REWRITTEN_BYTES_MAX &&
	    (is_disk_short || set->count > REBUILD_RATIO_MAX * count))
		return REMOVAL_IN_PLACE;
	return REMOVAL_BY_REBUILD;
}

/* A range that cannot be read is left to storaged, which reports that. */
static enum range_removal
plan_removal(const struct value_view *set, const struct resp_range *range,
    bool is_disk_short, struct tree_range *ranks)
{
	struct value_tree value = {.view = *set};
	struct error ignored;

	if (!set->is_large ||
	    choose_removal(set, set->count, false) == REMOVAL_IN_PLACE)
		return REMOVAL_IN_PLACE;
	if (sorted_set_find_range(value_tree_open(&value), &range->range, ranks,
		&ignored) != STATUS_OK)
		return REMOVAL_IN_PLACE;
	return choose_removal(set, ranks->end - ranks->from, is_disk_short);
}

/* A search by member is linear, and costs more than larger batches save. */
static bool
is_worth_counting(const struct value_view *set, const struct resp_range *range)
{
	return (range->range.flags & ZSET_BY_MEMBER) == 0 ||
	    (set->is_large &&
		choose_removal(set, set->count, false) != REMOVAL_IN_PLACE);
}

static struct bulk_estimate
estimate_range_removal(const struct resp_call *call,
    const struct value_view *set, struct bulk_conditions conditions)
{
	struct bulk_estimate estimate = {false, REMOVED_COUNT_UNKNOWN};
	struct value_tree value = {.view = *set};
	struct resp_call parser = *call;
	struct buffer ignored = {0};
	struct resp_range range = {0};
	struct tree_range ranks;
	struct error err;

	if (set->count <= UNSEARCHED_COUNT_MAX)
		return (struct bulk_estimate){.removed_count = set->count};
	parser.out = &ignored;
	(void)value_tree_open(&value);
	value_tree_use_cache(&value, 1);
	if (resp_parse_removed_range(&parser, &range) &&
	    is_worth_counting(set, &range) &&
	    sorted_set_find_range(&value.tree, &range.range, &ranks, &err) ==
		STATUS_OK)
		estimate.removed_count = ranks.end - ranks.from;
	estimate.is_bulk = set->is_large &&
	    estimate.removed_count != REMOVED_COUNT_UNKNOWN &&
	    choose_removal(set, estimate.removed_count,
		conditions.is_disk_short) != REMOVAL_IN_PLACE;
	buffer_deinit(&ignored);
	return estimate;
}

bool
resp_bulk_remove_range(
    struct resp_call *call, const struct resp_range *range, enum answer *answer)
{
	struct set_input input = {0};
	enum range_removal removal;
	struct staged_value value;
	struct tree_range ranks;
	struct command target;
	struct recipe recipe;

	if (call->staging == NULL)
		return false;
	*answer = ANSWER_REPLIED;
	if (!resp_open_collection(call, 1, 1U << VALUE_SORTED_SET, &input.view))
		return true;
	removal = plan_removal(
	    &input.view, range, call->staging->is_disk_short, &ranks);
	if (removal == REMOVAL_IN_PLACE)
		return false;
	if (removal == REMOVAL_BY_DELETE) {
		resp_write_integer(call->out, (int64_t)input.view.count);
		*answer = resp_queue_deletion(call);
		return true;
	}
	/* A short disk may lack the room for a rebuild, so that comes last. */
	if (call->staging->is_disk_short && !call->staging->needs_fallback) {
		call->staging->has_fallback = true;
		return false;
	}
	recipe = recipe_copy(call->database, &input);
	recipe.kind = RECIPE_REMAINDER;
	recipe.from = ranks.from;
	recipe.end = ranks.end;
	if (!resp_staged_is_possible(call, &recipe))
		return false;
	if (!resp_staged_find(call, &recipe, &value))
		return true;
	target = resp_staged_replacement(call, &input.view);
	resp_write_integer(call->out, (int64_t)(ranks.end - ranks.from));
	call->form = PENDING_REPLIED;
	*answer = resp_staged_queue_move(call, &value, &target);
	return true;
}

bool
resp_bulk_store_range(
    struct resp_call *call, uint64_t from, uint64_t end, enum answer *answer)
{
	const struct command target = {
	    .database = call->database, .key = call->arguments[1]};
	struct set_input input = {0};
	struct recipe recipe;

	*answer = ANSWER_REPLIED;
	if (!resp_open_collection(call, 2, 1U << VALUE_SORTED_SET, &input.view))
		return true;
	recipe = recipe_copy(call->database, &input);
	recipe.kind = RECIPE_RANGE;
	recipe.from = from;
	recipe.end = end;
	if (!input.view.is_large ||
	    !resp_staged_is_large(end - from,
		input.view.bytes / input.view.count * (end - from)) ||
	    !resp_staged_is_possible(call, &recipe))
		return false;
	*answer = resp_staged_store(call, &recipe, &target);
	return true;
}

/* XGROUP DELCONSUMER */

/* A stream that cannot be read is left to storaged, which reports that. */
static uint64_t
count_pending(const struct resp_call *call, const struct value_view *stream)
{
	const struct group_record list = {.kind = RECORD_OWNED,
	    .group = call->arguments[3],
	    .consumer = call->arguments[4]};
	struct value_tree value = {.view = *stream};
	struct tree_range ranks;
	struct error ignored;

	if (!stream->is_large || list.group.size > GROUP_NAME_BYTES_MAX ||
	    list.consumer.size > GROUP_NAME_BYTES_MAX)
		return 0;
	return stream_groups_list(value_tree_open(&value), &list, &ranks,
		   &ignored) == STATUS_OK
	    ? ranks.end - ranks.from
	    : 0;
}

bool
resp_bulk_delete_consumer(
    struct resp_call *call, struct slice mutation, enum answer *answer)
{
	struct set_input input = {0};
	struct staged_value value;
	struct command target;
	struct recipe recipe;
	uint64_t count;

	if (call->staging == NULL)
		return false;
	*answer = ANSWER_REPLIED;
	if (!resp_open_collection(call, 2, 1U << VALUE_STREAM, &input.view))
		return true;
	count = count_pending(call, &input.view);
	recipe = recipe_copy(call->database, &input);
	recipe.kind = RECIPE_WITHOUT_CONSUMER;
	recipe.mutation = mutation;
	if (count <= QUICK_PENDING_COUNT_MAX ||
	    !resp_staged_is_possible(call, &recipe))
		return false;
	/* Only trying shows how scattered the pending entries are. */
	call->staging->has_fallback = true;
	if (!call->staging->needs_fallback)
		return false;
	if (!resp_staged_find(call, &recipe, &value))
		return true;
	target = resp_staged_replacement(call, &input.view);
	resp_write_integer(call->out, (int64_t)count);
	call->form = PENDING_REPLIED;
	*answer = resp_staged_queue_move(call, &value, &target);
	return true;
}

/* COPY */

static enum answer
copy_in_memory(struct resp_call *call, const struct value_view *source,
    const struct command *target)
{
	struct buffer whole = {0};
	struct value_view view = *source;
	enum answer answer;
	struct error err;

	if (source->bytes > RESP_REPLY_BYTES_MAX)
		return resp_refuse_limit(call,
		    "ERR not applied: a transaction cannot copy a collection "
		    "of "
		    "over %u bytes that it has changed; use COPY alone",
		    RESP_REPLY_BYTES_MAX);
	if (value_view_gather(&view, SIZE_MAX, true, &whole, &err) != STATUS_OK)
		answer = resp_reply_failure(call, &err);
	else if (view.count == 0)
		answer = resp_refuse_limit(call, RESP_ERROR_DAMAGED);
	else
		answer = resp_queue_whole(call, *target, view.packed);
	buffer_deinit(&whole);
	return answer;
}

/*
 * Opens the command's first key without writing errors. A value that has
 * another type, or cannot be read, counts as empty. The elements of an inline
 * one are borrowed until the next lookup. Returns false if it cannot be read.
 */
static bool
peek_collection(
    const struct resp_call *call, struct arena *memory, struct value_view *out)
{
	enum value_type type = resp_value_type(call->command);
	const struct tcp_store *store = call->store;
	struct slice key = call->arguments[resp_first_key(call->command)];
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	*out = value_view_empty(type);
	if (key.size == 0 || key.size > KEY_BYTES_MAX ||
	    store->ask(store->context, call->database, key, &entry, &found,
		&ignored) != STATUS_OK)
		return false;
	if (!found || value_type_is_string(entry.type) ||
	    (value_type_is_collection(type) && entry.type != type))
		return true;
	entry.key = key;
	if (value_result_is_large(entry.value))
		entry.value = arena_dup(memory, entry.value);
	if (value_view_open_copy(store, &entry, out))
		return true;
	*out = value_view_empty(type);
	return false;
}

/*
 * storaged can move a large collection, but cannot copy it. Another client may
 * make any source one, so COPY never takes the write route.
 */
bool
resp_bulk_copy(
    struct resp_call *call, const struct command *copy, enum answer *answer)
{
	struct set_input input = {0};
	struct command target;
	struct recipe recipe;

	if (call->staging == NULL)
		return false;
	(void)peek_collection(call, &call->task->memory, &input.view);
	if (!input.view.is_large)
		return false;
	target = resp_staged_replacement(call, &input.view);
	target.database = copy->database;
	target.key = copy->key;
	target.flags |= copy->flags;
	recipe = recipe_copy(call->database, &input);
	if (resp_staged_is_large(input.view.count, input.view.bytes) &&
	    resp_staged_is_possible(call, &recipe))
		*answer = resp_staged_store(call, &recipe, &target);
	else
		*answer = copy_in_memory(call, &input.view, &target);
	return true;
}

/* Routing */

static struct bulk_estimate
estimate_pop(const struct resp_call *call, const struct value_view *set,
    struct bulk_conditions conditions)
{
	int64_t count = 1;

	if (call->count > 2 &&
	    (!decimal_parse(call->arguments[2], &count) || count < 0))
		return (struct bulk_estimate){0};
	return (struct bulk_estimate){.removed_count = (uint64_t)count,
	    .is_bulk = resp_pop_is_bulk(set, (uint64_t)count) ||
		(conditions.has_pending_writes && count > BLIND_POP_COUNT_MAX)};
}

/* The first byte of a dump is its type, and 0 is a string. */
static bool
restores_bulk(const struct resp_call *call)
{
	struct slice dump = call->arguments[3];

	return resp_staged_is_large(0, dump.size) && dump.data[0] != 0 &&
	    resp_has_memory_to_offload(dump.size);
}

bool
resp_has_long_bounds(const struct resp_call *call)
{
	return call->count == 4 &&
	    call->arguments[2].size + call->arguments[3].size >
	    ELEMENTS_BYTES_MAX - RANGE_OVERHEAD_BYTES &&
	    resp_is_called(call, "zremrangebylex");
}

struct bulk_estimate
resp_bulk_estimate(
    const struct resp_call *call, struct bulk_conditions conditions)
{
	struct bulk_estimate estimate = {false, REMOVED_COUNT_UNKNOWN};
	struct arena memory = {0};
	struct value_view view;
	bool is_read;

	if (call->command->kind == KIND_RESTORE)
		return (struct bulk_estimate){.is_bulk = restores_bulk(call)};
	if (resp_has_long_bounds(call))
		return (struct bulk_estimate){.is_bulk = true};
	is_read = peek_collection(call, &memory, &view);
	if ((call->command->flags & CMD_BULK_BY_ARGUMENTS) != 0)
		estimate.is_bulk = resp_has_bulk_arguments(
		    call, &view, conditions.has_pending_writes);
	else if (view.type == VALUE_STREAM)
		estimate.is_bulk =
		    count_pending(call, &view) > QUICK_PENDING_COUNT_MAX;
	else if (view.type == VALUE_SET)
		estimate = estimate_pop(call, &view, conditions);
	else if (is_read)
		estimate = estimate_range_removal(call, &view, conditions);
	arena_deinit(&memory);
	return estimate;
}
