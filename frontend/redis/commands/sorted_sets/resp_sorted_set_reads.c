/* The commands of the Redis protocol that read a sorted set. */
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "common/protocols/resp/resp_writer.h"

static void
write_score(struct buffer *out, unsigned protocol, const struct slice *value)
{
	if (value != NULL)
		resp_write_double(out, protocol, score_load(*value));
	else
		resp_write_null(out, protocol);
}

enum answer
resp_run_zcard(struct resp_call *call)
{
	struct value_tree set;

	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)set.tree.count);
	return ANSWER_REPLIED;
}

enum answer
resp_run_zscore(struct resp_call *call)
{
	struct value_tree set;
	double score = 0;
	bool found;

	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set) ||
	    !resp_find_score(call, 1, &set, call->arguments[2], &score, &found))
		return resp_unread(call);
	if (found)
		resp_write_double(call->out, resp_protocol(call), score);
	else
		resp_write_null(call->out, resp_protocol(call));
	return ANSWER_REPLIED;
}

enum answer
resp_run_zmscore(struct resp_call *call)
{
	return resp_run_each(call, VALUE_SORTED_SET, write_score);
}

static enum answer
write_rank(struct resp_call *call, bool is_backwards)
{
	struct tree_position place;
	struct value_tree set;
	uint8_t bytes[SCORE_BYTES];
	const struct tree_target target = {
	    {call->arguments[2], slice_of(bytes, sizeof(bytes))}, TREE_BY_BOTH,
	    false};
	struct error err;
	double score = 0;
	bool with_score = call->count == 4;
	bool found;

	if (call->count > 4)
		return resp_refuse_count(call);
	if (with_score && !resp_is_word(call->arguments[3], "withscore"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set) ||
	    !resp_find_score(call, 1, &set, call->arguments[2], &score, &found))
		return resp_unread(call);
	if (!found) {
		if (with_score)
			resp_write_null_array(call->out, resp_protocol(call));
		else
			resp_write_null(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	score_store(bytes, score);
	if (tree_find(&set.tree, &target, &place, &err) != STATUS_OK) {
		(void)resp_ordered_fail(call, 1, &err);
		return resp_unread(call);
	}
	if (with_score)
		resp_write_array(call->out, 2);
	resp_write_integer(call->out,
	    (int64_t)(is_backwards ? set.tree.count - 1 - place.rank
				   : place.rank));
	if (with_score)
		resp_write_double(call->out, resp_protocol(call), score);
	return ANSWER_REPLIED;
}

enum answer
resp_run_zrank(struct resp_call *call)
{
	return write_rank(call, false);
}

enum answer
resp_run_zrevrank(struct resp_call *call)
{
	return write_rank(call, true);
}

/* How many members are in a range. */
static enum answer
count(struct resp_call *call, enum range_kind kind)
{
	struct resp_range range = {.limit = -1};
	struct value_tree set;
	struct tree_range found;

	if (!resp_take_bounds(call, 2, 3, kind, &range))
		return ANSWER_REPLIED;
	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set) ||
	    !resp_find_range(call, 1, &set, &range, &found))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)(found.end - found.from));
	return ANSWER_REPLIED;
}

enum answer
resp_run_zcount(struct resp_call *call)
{
	return count(call, RANGE_BY_SCORE);
}

enum answer
resp_run_zlexcount(struct resp_call *call)
{
	return count(call, RANGE_BY_MEMBER);
}

/* Ranges */

static enum answer
write_range(struct resp_call *call, const struct resp_range *wanted)
{
	const struct resp_listing listing = {1, buffer_size(call->out),
	    wanted->has_scores ? resp_write_score_pair : resp_write_member};
	struct value_tree set;
	struct tree_range range;
	uint64_t found;

	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set) ||
	    !resp_find_range(call, 1, &set, wanted, &range))
		return resp_unread(call);
	found = range.end - range.from;
	resp_write_array(call->out,
	    wanted->has_scores && !call->session->is_resp3 ? 2 * found : found);
	return resp_write_range(call, &listing, &set, &range)
	    ? ANSWER_REPLIED
	    : resp_unread(call);
}

enum answer
resp_run_zrange(struct resp_call *call)
{
	struct resp_range range;

	return resp_take_range(call, 2, RANGE_ANY, &range)
	    ? write_range(call, &range)
	    : ANSWER_REPLIED;
}

static bool
add_element(void *context, uint64_t rank, const struct element *element)
{
	ordered_add(context, VALUE_SORTED_SET, element->member, element->value);
	return true;
}

static enum answer
store_range(struct resp_call *call, const struct value_tree *set,
    struct tree_range range)
{
	struct buffer row = {0};
	const struct resp_collection elements = {add_element, &row, &row, 0};
	enum answer answer;
	struct error err;

	if (resp_bulk_store_range(call, range.from, range.end, &answer))
		return answer;
	range.is_backwards = false;
	if (resp_collect(&set->tree, &range, &elements, &err) == STATUS_OK)
		return resp_store_scored(
		    call, 1, &row, (uint32_t)(range.end - range.from));
	buffer_deinit(&row);
	return resp_reply_failure(call, &err);
}

enum answer
resp_run_zrangestore(struct resp_call *call)
{
	struct batch_builder *batch = call->batch;
	struct value_tree set;
	struct resp_range wanted;
	struct tree_range range;
	bool is_found;

	if (!resp_check_key(call, 1) ||
	    !resp_take_range(call, 3, RANGE_TO_STORE, &wanted))
		return ANSWER_REPLIED;
	/* Read from the store, which includes the script's earlier writes. */
	call->batch = NULL;
	is_found = resp_open_ordered(call, 2, VALUE_SORTED_SET, &set) &&
	    resp_find_range(call, 2, &set, &wanted, &range);
	call->batch = batch;
	return is_found ? store_range(call, &set, range) : ANSWER_REPLIED;
}

static enum answer
write_old_range(struct resp_call *call, enum range_kind kind, bool is_backwards)
{
	struct resp_range range = {.is_backwards = is_backwards};

	return resp_take_range(call, 2, kind, &range)
	    ? write_range(call, &range)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_zrevrange(struct resp_call *call)
{
	return write_old_range(call, RANGE_BY_RANK, true);
}

enum answer
resp_run_zrangebyscore(struct resp_call *call)
{
	return write_old_range(call, RANGE_BY_SCORE, false);
}

enum answer
resp_run_zrevrangebyscore(struct resp_call *call)
{
	return write_old_range(call, RANGE_BY_SCORE, true);
}

enum answer
resp_run_zrangebylex(struct resp_call *call)
{
	return write_old_range(call, RANGE_BY_MEMBER, false);
}

enum answer
resp_run_zrevrangebylex(struct resp_call *call)
{
	return write_old_range(call, RANGE_BY_MEMBER, true);
}

enum answer
resp_run_zscan(struct resp_call *call)
{
	return resp_scan_elements(
	    call, VALUE_SORTED_SET, PART_MEMBER | PART_SCORE_TEXT);
}

enum answer
resp_run_zrandmember(struct resp_call *call)
{
	return call->count == 2
	    ? resp_run_random(call, VALUE_SORTED_SET)
	    : resp_run_randoms(call, VALUE_SORTED_SET, PART_MEMBER);
}
