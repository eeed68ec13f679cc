/*
 * The commands of the Redis protocol that count different elements: strings, as
 * common/engine/types/hyperloglog.h has them.
 */
#include "frontend/redis/commands/strings/resp_hyperloglog.h"

#include "common/engine/command/command.h"
#include "common/engine/types/hyperloglog.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/strings/resp_string.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/call/tcp_call.h"
#include "common/engine/reader/tcp_store.h"

/* With more elements, some register is likely to change. */
#define SHORT_PFADD_ELEMENTS_MAX 8u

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

bool
resp_is_short_pfadd(const struct resp_call *call)
{
	return resp_is_called(call, "pfadd") &&
	    call->count <= 2 + SHORT_PFADD_ELEMENTS_MAX &&
	    call->arguments[1].size > 0 &&
	    call->arguments[1].size <= call->server->key_bytes_max;
}

bool
resp_answer_redundant_pfadd(struct resp_call *call)
{
	const struct tcp_store *store = call->store;
	struct buffer changed = {0};
	struct value_view view;
	struct tcp_entry entry;
	struct error ignored;
	bool is_redundant;
	bool found;

	if (store->ask(store->context, call->database, call->arguments[1],
		&entry, &found, &ignored) != STATUS_OK ||
	    !found || !value_type_is_string(entry.type) ||
	    !value_view_open(store, &entry, &view) ||
	    value_view_borrow(&view, &ignored) != STATUS_OK || view.is_large)
		return false;
	is_redundant = hll_value_add(&view.value, call->arguments + 2,
			   call->count - 2, &changed) == HLL_VALID &&
	    buffer_size(&changed) == 0;
	buffer_deinit(&changed);
	if (!is_redundant)
		return false;
	resp_count_lookup(call, call->arguments[1], true);
	resp_write_integer(call->out, 0);
	return true;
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
