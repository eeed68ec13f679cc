/*
 * The commands of the Redis protocol that read a sorted set. Scores, ranks,
 * counts and short ranges are queries: resp_query.h.
 */
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "frontend/redis/commands/resp_query.h"
#include "common/protocols/resp/resp_writer.h"

/* The set that a query has read here, and the memory of its answer. */
struct opened_set {
	struct value_tree value;
	uint8_t elements[KEY_ANSWER_ELEMENT_BYTES_MAX];
};

static enum status
find_member(void *view, struct slice member, struct element *out, bool *found,
    struct error *err)
{
	return value_view_find(view, member, out, found, err);
}

static bool
read_answer(struct resp_call *call, const struct key_query *query,
    struct opened_set *set, struct key_answer *out)
{
	const struct key_query_source source = {
	    &set->value.tree, &set->value.view, find_member, set->elements};
	struct error err;

	if (!resp_open_ordered(call, 1, VALUE_SORTED_SET, &set->value))
		return false;
	if (query->kind != KEY_QUERY_SCORE)
		value_tree_use_cache(&set->value, 1);
	if (key_query_answer(query, &source, out, &err) == STATUS_OK)
		return true;
	/* The reply to a long range requests all its leaves at once. */
	out->is_too_long =
	    err.code == STATUS_COLD && out->ranks.from < out->ranks.end;
	return out->is_too_long || resp_ordered_fail(call, 1, &err);
}

/* Returns false if there is nothing to write: resp_unread() has the result. */
static inline bool
find_answer(struct resp_call *call, const struct key_query *query,
    struct opened_set *set, struct key_answer *out)
{
	if (call->query != NULL && resp_query_log(call, query))
		return false;
	return call->answer.size > 0 ? resp_query_take_answer(call, out)
				     : read_answer(call, query, set, out);
}

/* Counts */

static enum answer
write_count(struct resp_call *call, const struct sorted_set_range *range)
{
	const struct key_query query = {
	    .kind = KEY_QUERY_COUNT, .range = *range};
	struct key_answer answer;
	struct opened_set set;

	if (!find_answer(call, &query, &set, &answer))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)answer.number);
	return ANSWER_REPLIED;
}

enum answer
resp_run_zcard(struct resp_call *call)
{
	static const struct sorted_set_range all = {.last = -1};

	return write_count(call, &all);
}

static enum answer
count_between(struct resp_call *call, enum range_kind kind)
{
	struct resp_range range = {0};

	return resp_take_bounds(call, 2, 3, kind, &range)
	    ? write_count(call, &range.range)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_zcount(struct resp_call *call)
{
	return count_between(call, RANGE_BY_SCORE);
}

enum answer
resp_run_zlexcount(struct resp_call *call)
{
	return count_between(call, RANGE_BY_MEMBER);
}

/* Scores and ranks */

static void
write_score(struct buffer *out, unsigned protocol, const struct slice *value)
{
	if (value != NULL)
		resp_write_double(out, protocol, score_load(*value));
	else
		resp_write_null(out, protocol);
}

enum answer
resp_run_zscore(struct resp_call *call)
{
	const struct key_query query = {
	    .kind = KEY_QUERY_SCORE, .member = call->arguments[2]};
	struct key_answer answer;
	struct opened_set set;

	if (!find_answer(call, &query, &set, &answer))
		return resp_unread(call);
	if (answer.has_member)
		resp_write_double(call->out, resp_protocol(call), answer.score);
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
	const struct key_query query = {.kind = KEY_QUERY_RANK,
	    .member = call->arguments[2],
	    .range.is_backwards = is_backwards};
	bool with_score = call->count == 4;
	struct key_answer answer;
	struct opened_set set;

	if (call->count > 4)
		return resp_refuse_count(call);
	if (with_score && !resp_is_word(call->arguments[3], "withscore"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (!find_answer(call, &query, &set, &answer))
		return resp_unread(call);
	if (!answer.has_member) {
		if (with_score)
			resp_write_null_array(call->out, resp_protocol(call));
		else
			resp_write_null(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	if (with_score)
		resp_write_array(call->out, 2);
	resp_write_integer(call->out, (int64_t)answer.number);
	if (with_score)
		resp_write_double(call->out, resp_protocol(call), answer.score);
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

/* Ranges */

static void
write_header(
    struct resp_call *call, const struct resp_range *wanted, uint64_t count)
{
	resp_write_array(call->out,
	    wanted->has_scores && !call->session->is_resp3 ? 2 * count : count);
}

/* Writes the elements of an answer with one reservation. */
static void
write_short_range(
    struct resp_call *call, const struct resp_range *wanted, struct slice row)
{
	struct element elements[KEY_ANSWER_ELEMENTS_MAX];
	unsigned protocol = resp_protocol(call);
	size_t row_bytes = row.size;
	size_t count = 0;
	uint8_t *start;
	uint8_t *to;

	while (row.size > 0 && count < KEY_ANSWER_ELEMENTS_MAX &&
	    element_take(&row, VALUE_SORTED_SET, &elements[count]))
		count++;
	write_header(call, wanted, count);
	if (count == 0)
		return;
	to = start = buffer_reserve(
	    call->out, row_bytes + 3 * count * RESP_PUT_BYTES_MAX);
	for (size_t i = 0; i < count; i++) {
		const struct element *element =
		    &elements[wanted->range.is_backwards ? count - 1 - i : i];

		if (wanted->has_scores && protocol == 3)
			to = resp_put_array(to, 2);
		to = resp_put_bulk(to, element->member);
		if (wanted->has_scores)
			to = resp_put_double(
			    to, protocol, score_load(element->value));
	}
	buffer_commit(call->out, (size_t)(to - start));
}

static enum answer
write_long_range(struct resp_call *call, const struct resp_range *wanted,
    const struct value_tree *set, const struct tree_range *range)
{
	const struct resp_listing listing = {1, buffer_size(call->out),
	    wanted->has_scores ? resp_write_score_pair : resp_write_member};

	write_header(call, wanted, range->end - range->from);
	return resp_write_range(call, &listing, set, range) ? ANSWER_REPLIED
							    : resp_unread(call);
}

static enum answer
write_range(struct resp_call *call, const struct resp_range *wanted)
{
	const struct key_query query = {
	    .kind = KEY_QUERY_RANGE, .range = wanted->range};
	struct key_answer answer;
	struct opened_set set;

	if (!find_answer(call, &query, &set, &answer))
		return resp_unread(call);
	if (answer.is_too_long)
		return write_long_range(
		    call, wanted, &set.value, &answer.ranks);
	write_short_range(call, wanted, answer.elements);
	return ANSWER_REPLIED;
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
	struct error err;
	bool is_found;

	if (!resp_check_key(call, 1) ||
	    !resp_take_range(call, 3, RANGE_TO_STORE, &wanted))
		return ANSWER_REPLIED;
	/* Read from the store, which includes the script's earlier writes. */
	call->batch = NULL;
	is_found = resp_open_ordered(call, 2, VALUE_SORTED_SET, &set) &&
	    (sorted_set_find_range(&set.tree, &wanted.range, &range, &err) ==
		    STATUS_OK ||
		resp_ordered_fail(call, 2, &err));
	call->batch = batch;
	return is_found ? store_range(call, &set, range) : ANSWER_REPLIED;
}

static enum answer
write_old_range(struct resp_call *call, enum range_kind kind, bool is_backwards)
{
	struct resp_range range = {.range.is_backwards = is_backwards};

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
