/*
 * The commands of the Redis protocol that count different elements: strings, as
 * common/engine/types/hyperloglog.h has them.
 */
#include "common/engine/types/hyperloglog.h"

#include "common/engine/command/command.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/strings/resp_string.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/call/tcp_call.h"
#include "common/engine/reader/tcp_store.h"

/* Returns false after writing the error for a value that is not valid. */
static bool
check_form(struct resp_call *call, enum hll_form form)
{
	if (form == HLL_OTHER)
		resp_write_error(call->out,
		    "WRONGTYPE Key is not a valid HyperLogLog string value.");
	if (form == HLL_DAMAGED)
		resp_write_error(
		    call->out, "INVALIDOBJ Corrupted HLL object detected");
	return form == HLL_VALID;
}

/* Merges the values of all keys. Returns false as resp_look_up() does. */
static bool
merge_keys(struct resp_call *call, struct hll *all)
{
	bool is_first = true;
	struct tcp_entry entry;
	struct hll other;
	bool found;

	for (uint32_t i = 1; i < call->count; i++) {
		if (!resp_look_up_string(call, i, &entry, &found))
			return false;
		if (!found)
			continue;
		if (!check_form(
			call, hll_open(entry.value, is_first ? all : &other)))
			return false;
		if (!is_first)
			hll_merge(all, &other);
		is_first = false;
	}
	if (is_first)
		*all = (struct hll){0};
	return true;
}

static bool
count_value(struct resp_call *call, struct slice value, uint64_t *count)
{
	return check_form(call, hll_value_count(value, count));
}

enum answer
resp_run_pfcount(struct resp_call *call)
{
	struct hll all;

	if (call->count == 2)
		return resp_string_summarize(
		    call, SUMMARY_CARDINALITY, count_value);
	if (!merge_keys(call, &all))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)hll_count(&all));
	return ANSWER_REPLIED;
}

/* Queues a new value for argument 1, and frees it. The deadline stays. */
static enum answer
queue_value(struct resp_call *call, struct buffer *value)
{
	const struct command command = {.op = COMMAND_PUT,
	    .flags = COMMAND_KEEP_DEADLINE,
	    .database = call->database,
	    .key = call->arguments[1],
	    .value = buffer_slice(value)};
	enum answer answer = resp_queue(call, &command, 1);

	buffer_deinit(value);
	return answer;
}

enum answer
resp_run_pfadd(struct resp_call *call)
{
	struct batch_builder *batch = call->batch;
	struct buffer value = {0};
	struct tcp_entry entry;
	bool is_read;
	bool found;

	/* Read from the store, which includes the script's earlier writes. */
	call->batch = NULL;
	is_read = resp_look_up_string(call, 1, &entry, &found);
	call->batch = batch;
	if (!is_read ||
	    !check_form(call,
		hll_value_add(found ? &entry.value : NULL, call->arguments + 2,
		    call->count - 2, &value)))
		return ANSWER_REPLIED;
	if (buffer_size(&value) > 0)
		return queue_value(call, &value);
	resp_write_integer(call->out, 0);
	return ANSWER_REPLIED;
}

enum answer
resp_run_pfmerge(struct resp_call *call)
{
	struct batch_builder *batch = call->batch;
	struct buffer value = {0};
	struct hll all;
	bool is_read;

	call->batch = NULL;
	is_read = merge_keys(call, &all);
	call->batch = batch;
	if (!is_read)
		return ANSWER_REPLIED;
	hll_write(&all, &value);
	return queue_value(call, &value);
}
