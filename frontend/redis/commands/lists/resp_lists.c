/* The Redis list commands, except the blocking ones. */
#include <inttypes.h>

#include "common/codec/decimal.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/lists/resp_list_search.h"
#include "frontend/redis/commands/collections/resp_ordered.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/resp/resp_writer.h"

/* Reading */

enum answer
resp_run_llen(struct resp_call *call)
{
	struct value_tree list;

	if (!resp_open_ordered(call, 1, VALUE_LIST, &list))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)list.tree.count);
	return ANSWER_REPLIED;
}

enum answer
resp_run_lindex(struct resp_call *call)
{
	struct value_tree list;
	struct element element;
	struct error err;
	int64_t index;

	if (!resp_open_ordered(call, 1, VALUE_LIST, &list))
		return resp_unread(call);
	/* An invalid index is an error only if the list exists. */
	if (list.tree.count == 0)
		index = 0;
	else if (!resp_take_integer(call, 2, &index))
		return ANSWER_REPLIED;
	value_tree_use_cache(&list, 1);
	index += index < 0 ? (int64_t)list.tree.count : 0;
	if (index < 0 || (uint64_t)index >= list.tree.count)
		resp_write_null(call->out, resp_protocol(call));
	else if (tree_at(&list.tree, (uint64_t)index, &element, &err) ==
	    STATUS_OK)
		resp_write_bulk(call->out, element.member);
	else if (!resp_ordered_fail(call, 1, &err))
		return resp_unread(call);
	return ANSWER_REPLIED;
}

enum answer
resp_run_lrange(struct resp_call *call)
{
	struct value_tree list;
	struct tree_range range;
	struct resp_span span;
	const struct resp_listing listing = {
	    1, buffer_size(call->out), resp_write_member};

	if (!resp_take_integer(call, 2, &span.first) ||
	    !resp_take_integer(call, 3, &span.last))
		return ANSWER_REPLIED;
	if (!resp_open_ordered(call, 1, VALUE_LIST, &list))
		return resp_unread(call);
	value_tree_use_cache(&list, 1);
	range = resp_span_range(span, list.tree.count);
	resp_write_array(call->out, range.end - range.from);
	return resp_write_range(call, &listing, &list, &range)
	    ? ANSWER_REPLIED
	    : resp_unread(call);
}

/* The state of an LPOS search. */
struct search {
	struct slice wanted;
	int64_t rank; /* of the first match that counts; < 0: from the end */
	int64_t count; /* 0: all; -1: one, without an array */
	int64_t looks_max; /* 0: all */
	uint64_t looks;
	uint64_t found;
	struct buffer ranks; /* as the reply has them */
};

static bool
take_search(struct resp_call *call, struct search *search)
{
	*search = (struct search){
	    .wanted = call->arguments[2], .rank = 1, .count = -1};
	for (uint32_t i = 3; i < call->count; i += 2) {
		struct slice word = call->arguments[i];
		bool is_rank = resp_is_word(word, "rank");
		bool is_count = resp_is_word(word, "count");
		int64_t *number = is_rank ? &search->rank
		    : is_count            ? &search->count
					  : &search->looks_max;

		if (i + 1 == call->count ||
		    (!is_rank && !is_count && !resp_is_word(word, "maxlen")))
			return resp_reject(call, RESP_ERROR_SYNTAX);
		if (!is_rank &&
		    (!decimal_parse(call->arguments[i + 1], number) ||
			*number < 0))
			return resp_reject(call, "ERR %s can't be negative",
			    is_count ? "COUNT" : "MAXLEN");
		if (is_rank && !resp_take_integer(call, i + 1, number))
			return false;
		if (is_rank && *number == 0)
			return resp_reject(call,
			    "ERR RANK can't be zero: use 1 to start from the "
			    "first match, 2 from the second ... or use "
			    "negative to start from the end of the list");
		if (is_rank && *number == INT64_MIN)
			return resp_reject(call,
			    "ERR value is out of range, value must "
			    "between %" PRId64 " and %" PRId64,
			    -INT64_MAX, INT64_MAX);
	}
	return true;
}

static bool
look_at(void *context, uint64_t rank, const struct element *element)
{
	struct search *search = context;
	int64_t first = search->rank < 0 ? -search->rank : search->rank;

	search->looks++;
	if (slice_equal(element->member, search->wanted) &&
	    ++search->found >= (uint64_t)first) {
		resp_write_integer(&search->ranks, (int64_t)rank);
		if (search->count != 0 &&
		    search->found - (uint64_t)first + 1 >=
			(uint64_t)(search->count < 0 ? 1 : search->count))
			return false;
	}
	return search->looks_max == 0 ||
	    search->looks < (uint64_t)search->looks_max;
}

enum answer
resp_run_lpos(struct resp_call *call)
{
	struct value_tree list;
	struct search search;
	struct tree_range range = {0};
	struct error err;
	uint64_t first;

	if (!take_search(call, &search))
		return ANSWER_REPLIED;
	if (!resp_open_ordered(call, 1, VALUE_LIST, &list) ||
	    !resp_may_read(call, &list, list.tree.count))
		return resp_unread(call);
	range.end = list.tree.count;
	range.is_backwards = search.rank < 0;
	first = (uint64_t)(search.rank < 0 ? -search.rank : search.rank);
	if (tree_visit(&list.tree, &range, look_at, &search, &err) !=
	    STATUS_OK) {
		buffer_deinit(&search.ranks);
		(void)resp_ordered_fail(call, 1, &err);
		return resp_unread(call);
	}
	if (search.count >= 0)
		resp_write_array(call->out,
		    search.found < first ? 0 : search.found - first + 1);
	else if (search.found < first)
		resp_write_null(call->out, resp_protocol(call));
	buffer_append_slice(call->out, buffer_slice(&search.ranks));
	buffer_deinit(&search.ranks);
	return ANSWER_REPLIED;
}

/* Writing */

/* LPUSH, RPUSH, LPUSHX, RPUSHX */
enum answer
resp_run_push(struct resp_call *call)
{
	const char *name = call->command->name;
	const struct ordered_change change = {.type = VALUE_LIST,
	    .op = ORDERED_PUT,
	    .flags = (name[0] == 'r' ? LIST_RIGHT : 0u) |
		(name[strlen("lpush")] == 'x' ? LIST_IF_PRESENT : 0u)};

	return resp_queue_change_of(call, &change, 2);
}

/* An invalid index is reported only if the list exists. */
static enum answer
refuse_index(struct resp_call *call)
{
	struct value_tree list;

	if (resp_may_write(call))
		return ANSWER_READS;
	if (!resp_open_ordered(call, 1, VALUE_LIST, &list))
		return resp_unread(call);
	return resp_refuse(call, "%s",
	    list.tree.count == 0 ? "ERR no such key" : RESP_ERROR_INTEGER);
}

enum answer
resp_run_lset(struct resp_call *call)
{
	struct ordered_change change = {.type = VALUE_LIST, .op = ORDERED_SET};

	return decimal_parse(call->arguments[2], &change.first)
	    ? resp_queue_change_of(call, &change, 3)
	    : refuse_index(call);
}

enum answer
resp_run_ltrim(struct resp_call *call)
{
	struct ordered_change change = {.type = VALUE_LIST, .op = ORDERED_CUT};

	return resp_take_integer(call, 2, &change.first) &&
		resp_take_integer(call, 3, &change.second)
	    ? resp_queue_change(call, &change)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_lrem(struct resp_call *call)
{
	struct ordered_change change = {
	    .type = VALUE_LIST, .op = ORDERED_REMOVE};

	return resp_take_integer(call, 2, &change.first)
	    ? resp_queue_search(call, &change, 3, change.first)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_linsert(struct resp_call *call)
{
	struct ordered_change change = {
	    .type = VALUE_LIST, .op = ORDERED_INSERT};

	if (resp_is_word(call->arguments[2], "after"))
		change.flags = LIST_RIGHT;
	else if (!resp_is_word(call->arguments[2], "before"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	return resp_queue_search(call, &change, 3, 1);
}

/* An element goes from one end of a list to one of another, or of the same. */
static enum answer
move(struct resp_call *call, bool from_right, bool to_right)
{
	struct slice source = call->arguments[1];
	struct slice target = call->arguments[2];
	bool is_same = slice_equal(source, target);
	struct ordered_change taken = {.type = VALUE_LIST,
	    .op = ORDERED_TAKE,
	    .flags = TAKE_SOME | (from_right ? TAKE_LAST : 0u) |
		(!is_same          ? 0u
			: to_right ? TAKE_TO_RIGHT
				   : TAKE_TO_LEFT),
	    .first = 1};
	const struct ordered_change put = {.type = VALUE_LIST,
	    .op = ORDERED_PUT,
	    .flags = LIST_TAKEN | (to_right ? LIST_RIGHT : 0u)};
	struct buffer lists[2] = {{0}, {0}};
	enum answer answer = ANSWER_REPLIED;

	ordered_begin(&lists[0], &taken);
	ordered_begin(&lists[1], &put);
	if (resp_check_key(call, 1) && resp_check_key(call, 2)) {
		const struct command commands[] = {
		    resp_elements_command(
			call, source, buffer_slice(&lists[0])),
		    resp_elements_command(
			call, target, buffer_slice(&lists[1]))};

		answer = resp_queue(call, commands, is_same ? 1 : 2);
	}
	buffer_deinit(&lists[0]);
	buffer_deinit(&lists[1]);
	return answer;
}

enum answer
resp_run_lmove(struct resp_call *call)
{
	bool from_right;
	bool to_right;

	return resp_take_end(call, 3, &from_right) &&
		resp_take_end(call, 4, &to_right)
	    ? move(call, from_right, to_right)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_rpoplpush(struct resp_call *call)
{
	return move(call, true, false);
}

const struct type_resp list_resp = {
    .read_all = {"lrange", "0", "-1"},
    .encoding = "quicklist",
    .compact = {{.name = "listpack", .count_max = 4096, .bytes_max = 8192}},
};
