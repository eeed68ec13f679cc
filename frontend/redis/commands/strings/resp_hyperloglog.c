/*
 * The commands of the Redis protocol that count different elements: strings, as
 * common/engine/types/hyperloglog.h has them.
 */
#include "common/engine/types/hyperloglog.h"

#include "common/engine/command/command.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/call/tcp_call.h"
#include "common/engine/reader/tcp_store.h"

/*
 * Takes what the key at an argument has; an absent one has had no element.
 * False after it has written an error, or when resp_unread() says what to do.
 */
static bool
take(struct resp_call *call, uint32_t index, struct hll *out, bool *found)
{
	enum hll_form form = HLL_VALID;
	struct tcp_entry entry;

	if (!resp_look_up_string(call, index, &entry, found))
		return false;
	*out = (struct hll){0};
	if (*found)
		form = hll_open(entry.value, out);
	if (form == HLL_OTHER)
		resp_write_error(call->out,
		    "WRONGTYPE Key is not a valid HyperLogLog string value.");
	if (form == HLL_DAMAGED)
		resp_write_error(
		    call->out, "INVALIDOBJ Corrupted HLL object detected");
	return form == HLL_VALID;
}

/* Adds what the keys from an argument on have. */
static bool
take_all(struct resp_call *call, uint32_t first, struct hll *all)
{
	struct hll other;
	bool found;

	for (uint32_t i = first; i < call->count; i++) {
		if (!take(call, i, &other, &found))
			return false;
		hll_merge(all, &other);
	}
	return true;
}

enum answer
resp_run_pfcount(struct resp_call *call)
{
	struct hll all;
	bool found;

	if (!take(call, 1, &all, &found) || !take_all(call, 2, &all))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)hll_count(&all));
	return ANSWER_REPLIED;
}

/* Queues what argument 1 has from now on; its deadline stays. */
static enum answer
queue(struct resp_call *call, const struct hll *hll)
{
	struct buffer value = {0};
	struct command command = {.op = COMMAND_PUT,
	    .flags = COMMAND_KEEP_DEADLINE,
	    .database = call->database,
	    .key = call->arguments[1]};
	enum answer answer;

	hll_write(hll, &value);
	command.value = buffer_slice(&value);
	answer = resp_queue(call, &command, 1);
	buffer_deinit(&value);
	return answer;
}

enum answer
resp_run_pfadd(struct resp_call *call)
{
	struct batch_builder *batch = call->batch;
	struct hll hll;
	bool is_read;
	bool found;

	/* Read from the store, which includes the script's earlier writes. */
	call->batch = NULL;
	is_read = take(call, 1, &hll, &found);
	call->batch = batch;
	if (!is_read)
		return ANSWER_REPLIED;
	for (uint32_t i = 2; i < call->count; i++)
		if (hll_add(&hll, call->arguments[i]))
			found = false;
	if (!found)
		return queue(call, &hll);
	resp_write_integer(call->out, 0);
	return ANSWER_REPLIED;
}

enum answer
resp_run_pfmerge(struct resp_call *call)
{
	struct batch_builder *batch = call->batch;
	struct hll all = {0};
	bool is_read;

	call->batch = NULL;
	is_read = take_all(call, 1, &all);
	call->batch = batch;
	return is_read ? queue(call, &all) : ANSWER_REPLIED;
}
