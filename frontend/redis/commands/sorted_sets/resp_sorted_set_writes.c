/* The commands of the Redis protocol that change a sorted set. */
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/resp_collections.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "common/protocols/resp/resp_writer.h"

/* Adding */

/* Takes the words before the scores; returns where these begin. */
static uint32_t
take_flags(const struct resp_call *call, uint32_t *flags)
{
	static const struct {
		const char *word;
		uint32_t flag;
	} words[] = {{"nx", ZSET_IF_ABSENT}, {"xx", ZSET_IF_PRESENT},
	    {"gt", ZSET_IF_GREATER}, {"lt", ZSET_IF_LESS},
	    {"ch", ZSET_COUNT_CHANGED}, {"incr", ZSET_ADD}};
	const size_t count = sizeof(words) / sizeof(words[0]);
	uint32_t index = 2;

	for (; index < call->count; index++) {
		size_t i = 0;

		while (i < count &&
		    !resp_is_word(call->arguments[index], words[i].word))
			i++;
		if (i == count)
			break;
		*flags |= words[i].flag;
	}
	return index;
}

bool
resp_zadd_increments(const struct resp_call *call)
{
	uint32_t flags = 0;

	(void)take_flags(call, &flags);
	return (flags & ZSET_ADD) != 0;
}

static const char *
find_conflict(uint32_t flags, uint32_t pairs)
{
	bool is_greater = (flags & ZSET_IF_GREATER) != 0;
	bool is_less = (flags & ZSET_IF_LESS) != 0;
	bool is_absent = (flags & ZSET_IF_ABSENT) != 0;

	if (is_absent && (flags & ZSET_IF_PRESENT) != 0)
		return "ERR XX and NX options at the same time are not "
		       "compatible";
	if (is_greater + is_less + is_absent > 1)
		return "ERR GT, LT, and/or NX options at the same time are "
		       "not compatible";
	if ((flags & ZSET_ADD) != 0 && pairs > 1)
		return "ERR INCR option supports a single increment-element "
		       "pair";
	return NULL;
}

/* ZADD, ZINCRBY */
enum answer
resp_run_zadd(struct resp_call *call)
{
	uint32_t flags = resp_is_called(call, "zincrby") ? ZSET_ADD : 0;
	uint32_t first = take_flags(call, &flags);
	uint32_t pairs = (call->count - first) / 2;
	const struct ordered_change change = {
	    .type = VALUE_SORTED_SET, .op = ORDERED_PUT, .flags = flags};
	struct buffer list = {0};
	const char *conflict;

	if (pairs == 0 || (call->count - first) % 2 != 0)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	conflict = find_conflict(flags, pairs);
	if (conflict != NULL)
		return resp_refuse(call, "%s", conflict);
	ordered_begin(&list, &change);
	for (uint32_t i = first; i < call->count; i += 2) {
		double score = 0;

		if (!resp_take_score(call, i, &score)) {
			buffer_deinit(&list);
			return ANSWER_REPLIED;
		}
		resp_add_scored(&list, call->arguments[i + 1], score);
	}
	if ((flags & ZSET_ADD) != 0)
		call->form = PENDING_SCORE;
	return resp_queue_elements(call, &list);
}

/* Removing */

enum answer
resp_run_zrem(struct resp_call *call)
{
	const struct ordered_change change = {
	    .type = VALUE_SORTED_SET, .op = ORDERED_REMOVE};
	struct buffer list = {0};

	ordered_begin(&list, &change);
	for (uint32_t i = 2; i < call->count; i++)
		resp_add_scored(&list, call->arguments[i], 0);
	return resp_queue_elements(call, &list);
}

bool
resp_parse_removed_range(struct resp_call *call, struct resp_range *out)
{
	enum range_kind kind = resp_is_called(call, "zremrangebyrank")
	    ? RANGE_BY_RANK
	    : resp_is_called(call, "zremrangebylex") ? RANGE_BY_MEMBER
						     : RANGE_BY_SCORE;

	return resp_take_bounds(call, 2, 3, kind, out);
}

/* Returns false after writing the error. */
static bool
convert_to_ranks(struct resp_call *call, struct resp_range *range)
{
	struct tree_range ranks;
	struct value_tree set = {0};
	struct error err;
	bool is_empty;

	if (!resp_open_collection(call, 1, 1U << VALUE_SORTED_SET, &set.view))
		return false;
	if (sorted_set_find_range(value_tree_open(&set), &range->range, &ranks,
		&err) != STATUS_OK)
		return resp_ordered_fail(call, 1, &err);
	is_empty = ranks.from >= ranks.end;
	range->range.flags = 0;
	range->range.first = is_empty ? 1 : (int64_t)ranks.from;
	range->range.last = is_empty ? 0 : (int64_t)ranks.end - 1;
	return true;
}

/* ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX */
enum answer
resp_run_zremrange(struct resp_call *call)
{
	struct resp_range range = {0};
	struct ordered_change change = {
	    .type = VALUE_SORTED_SET, .op = ORDERED_CUT};
	enum answer answer = ANSWER_REPLIED;
	struct buffer list = {0};

	if (!resp_parse_removed_range(call, &range) ||
	    resp_bulk_remove_range(call, &range, &answer))
		return answer;
	if (call->staging != NULL && resp_has_long_bounds(call) &&
	    !convert_to_ranks(call, &range))
		return ANSWER_REPLIED;
	change.flags = range.range.flags;
	change.first = range.range.first;
	change.second = range.range.last;
	ordered_begin(&list, &change);
	if (change.flags != 0) {
		ordered_add(&list, VALUE_SORTED_SET, range.range.from.member,
		    range.range.from.value);
		ordered_add(&list, VALUE_SORTED_SET, range.range.to.member,
		    range.range.to.value);
	}
	return resp_queue_elements(call, &list);
}
