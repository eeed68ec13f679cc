#include "frontend/redis/cluster/slot_stats.h"

#include "common/codec/decimal.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/reader/slot_census.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/replies/resp_long_read.h"
#include "common/protocols/resp/resp_writer.h"

#define KEY_COUNT "key-count"
#define MEMORY_BYTES "memory-bytes"

struct query {
	int first;
	int last;
	int limit;
	enum {
		BY_SLOT,
		BY_KEYS,
		BY_BYTES
	} order;
	bool is_ascending;
};

static bool
parse_between(struct slice word, int least, int most, int *out)
{
	int64_t number;

	if (!decimal_parse(word, &number) || number < least || number > most)
		return false;
	*out = (int)number;
	return true;
}

/* The three functions below return false after replying with Redis's error. */

static bool
parse_range(struct resp_call *call, struct query *query)
{
	if (!parse_between(
		call->arguments[3], 0, KEY_SLOTS - 1, &query->first) ||
	    !parse_between(call->arguments[4], 0, KEY_SLOTS - 1, &query->last))
		return resp_reject(call, "ERR Invalid or out of range slot");
	if (query->first > query->last)
		return resp_reject(call,
		    "ERR Start slot number %d is greater than end slot "
		    "number %d",
		    query->first, query->last);
	return true;
}

static bool
parse_order(struct resp_call *call, struct query *query)
{
	const struct slice *words = call->arguments;
	unsigned direction_count = 0;
	unsigned limit_count = 0;

	if (resp_is_word(words[3], KEY_COUNT))
		query->order = BY_KEYS;
	else if (resp_is_word(words[3], MEMORY_BYTES))
		query->order = BY_BYTES;
	else
		return resp_reject(
		    call, "ERR Unrecognized sort metric for ORDERBY.");
	for (uint32_t i = 4; i < call->count; i++) {
		if (resp_is_word(words[i], "asc") ||
		    resp_is_word(words[i], "desc")) {
			query->is_ascending = resp_is_word(words[i], "asc");
			direction_count++;
		} else if (!resp_is_word(words[i], "limit") ||
		    i + 1 == call->count) {
			return resp_reject(call, "ERR syntax error");
		} else if (parse_between(
			       words[++i], 1, KEY_SLOTS, &query->limit)) {
			limit_count++;
		} else {
			return resp_reject(call,
			    "ERR Limit has to lie in between 1 and 16384 "
			    "(maximum number of slots).");
		}
		if (direction_count > 1 || limit_count > 1)
			return resp_reject(call,
			    "ERR Multiple filters of the same type are "
			    "disallowed.");
	}
	return true;
}

static bool
parse_query(struct resp_call *call, struct query *out)
{
	*out = (struct query){.last = KEY_SLOTS - 1, .limit = KEY_SLOTS};
	if (resp_is_word(call->arguments[2], "slotsrange") && call->count == 5)
		return parse_range(call, out);
	if (resp_is_word(call->arguments[2], "orderby"))
		return parse_order(call, out);
	(void)resp_refuse_count(call);
	return false;
}

static void
write_slot(struct resp_call *call, const struct slot_sizes *sizes, int slot)
{
	resp_write_array(call->out, 2);
	resp_write_integer(call->out, slot);
	resp_write_map(call->out, resp_protocol(call), 2);
	resp_write_bulk_string(call->out, KEY_COUNT);
	resp_write_integer(call->out, (int64_t)sizes->keys[slot]);
	resp_write_bulk_string(call->out, MEMORY_BYTES);
	resp_write_integer(call->out, (int64_t)sizes->bytes[slot]);
}

static void
write_reply(struct resp_call *call, const struct query *query,
    const struct slot_sizes *sizes)
{
	const struct slot_table *table = tcp_store_slots(call->store);
	uint16_t slots[KEY_SLOTS] = {0};
	size_t count = 0;

	for (int slot = query->first; slot <= query->last; slot++)
		if (table == NULL || slot_table_serves(table, slot))
			slots[count++] = (uint16_t)slot;
	if (query->order != BY_SLOT)
		slot_sizes_sort(
		    query->order == BY_KEYS ? sizes->keys : sizes->bytes,
		    !query->is_ascending, slots, count);
	if (count > (size_t)query->limit)
		count = (size_t)query->limit;
	resp_write_array(call->out, count);
	for (size_t i = 0; i < count; i++)
		write_slot(call, sizes, slots[i]);
}

static enum answer
step_stats(struct resp_call *call)
{
	struct slot_sizes *sizes;
	struct query query;
	struct error err;
	bool is_end;

	if (!parse_query(call, &query))
		return ANSWER_REPLIED;
	/* A transaction makes all runs at once, so it cannot wait its turn. */
	if (call->may_move && !tcp_task_may_sum_slots(call->task))
		return ANSWER_AGAIN;
	sizes = tcp_task_slot_sizes(call->task);
	if (slot_census_step(call->store, &call->task->resume, sizes, &is_end,
		&err) != STATUS_OK)
		return resp_reply_failure(call, &err);
	if (!is_end)
		return ANSWER_AGAIN;
	write_reply(call, &query, sizes);
	return ANSWER_REPLIED;
}

enum answer
slot_stats_run(struct resp_call *call)
{
	return resp_long_read_run(call, SNAPSHOT_SCAN, step_stats);
}
