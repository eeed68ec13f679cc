#include "frontend/redis/commands/keys/resp_dbsize.h"

#include "frontend/core/call/tcp_shared.h"
#include "frontend/redis/commands/keys/count_cache.h"
#include "frontend/redis/commands/keys/count_thread.h"
#include "frontend/redis/commands/keys/key_counter.h"
#include "frontend/redis/commands/replies/resp_deferred.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/replies/resp_long_read.h"
#include "common/protocols/resp/resp_writer.h"

/* A MULTI counts this many entries in place, in under a millisecond. */
#define MULTI_STEPS_MAX (4 * (size_t)TCP_STEPS_MAX)

/* In task->next. While the call waits, task->count is its ticket. */
enum dbsize_phase {
	FIRST_RUN,
	AWAITS_THREAD,
	SCANS,
};

static enum answer
reply_with(struct resp_call *call, uint64_t keys)
{
	resp_write_integer(call->out, (int64_t)keys);
	return ANSWER_REPLIED;
}

static enum answer
scan_some(struct resp_call *call)
{
	struct key_count count;
	struct error err;
	enum status status = key_counter_run(
	    call->store, call->database, call->task, INT64_MAX, &count, &err);

	if (status == STATUS_BUSY)
		return ANSWER_AGAIN;
	return status == STATUS_OK ? reply_with(call, count.keys)
				   : resp_reply_failure(call, &err);
}

/* Returns NULL if the call cannot wait, or must read its store's very state. */
static struct count_thread *
find_thread(const struct resp_call *call)
{
	const struct tcp_shared *tcp;

	if (!call->may_move || call->deferred == NULL)
		return NULL;
	tcp = call->deferred->session->front->context;
	return tcp->count_thread;
}

/* Returns true if an outdated count shows that one run would not suffice. */
static bool
needs_long_count(const struct resp_call *call)
{
	const struct count_cache *cache = call->store->counts;
	const struct store_version now = count_cache_version(cache);
	struct key_count count;
	bool is_exact;

	return count_cache_find(
		   cache, call->database, &now, &count, &is_exact) &&
	    !is_exact && count.keys > TCP_STEPS_MAX;
}

static enum answer
run_first(struct resp_call *call)
{
	struct count_thread *thread = find_thread(call);
	const struct tcp_store *store = call->store;
	enum answer answer = thread != NULL && needs_long_count(call)
	    ? ANSWER_AGAIN
	    : scan_some(call);
	uint64_t keys;

	if (answer != ANSWER_AGAIN)
		return answer;
	if (store->size != NULL &&
	    store->size(store->context, call->database, &keys))
		return reply_with(call, keys);
	if (thread == NULL) {
		call->task->next = SCANS;
		return ANSWER_AGAIN;
	}
	tcp_task_deinit(call->task);
	call->task->next = AWAITS_THREAD;
	call->task->count = count_thread_request(thread, call->database);
	return ANSWER_AGAIN;
}

enum answer
resp_run_dbsize(struct resp_call *call)
{
	struct tcp_task *task = call->task;
	enum count_progress progress;
	uint64_t keys;

	if (task->next == FIRST_RUN)
		return run_first(call);
	if (task->next == AWAITS_THREAD) {
		progress = count_thread_poll(
		    find_thread(call), call->database, task->count, &keys);
		if (progress != COUNT_FAILED)
			return progress == COUNT_DONE ? reply_with(call, keys)
						      : ANSWER_WAITS;
		task->next = SCANS;
	}
	return resp_long_read_run(call, SNAPSHOT_SCAN, scan_some);
}

bool
resp_dbsize_is_long(const struct resp_call *call)
{
	const struct tcp_range range = {.database = call->database,
	    .keys_only = true,
	    .steps_max = MULTI_STEPS_MAX};
	struct key_count count = {0};
	struct buffer resume = {0};
	struct error ignored;
	bool is_end = true;

	if (call->command->run != resp_run_dbsize)
		return false;
	(void)call->store->count(
	    call->store->context, &range, &count, &resume, &is_end, &ignored);
	buffer_deinit(&resume);
	return !is_end;
}
