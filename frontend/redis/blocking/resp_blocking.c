/*
 * BLPOP and the other blocking commands. Each pops elements, and blocks if
 * there are none. In a MULTI and in scripts it does not block.
 */
#include <math.h>

#include "common/codec/decimal.h"
#include "common/codec/extended.h"
#include "common/engine/command/batch.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/redis/commands/streams/resp_groups.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/blocking/waiters.h"

/* Parses a timeout in seconds; 0: forever. False after writing the error. */
static bool
take_timeout(struct resp_call *call, uint32_t index, uint64_t *ms)
{
	struct extended number;
	long double value;

	if (!extended_parse(call->arguments[index], &number))
		return resp_reject(
		    call, "ERR timeout is not a float or out of range");
	value =
	    ceill(ldexpl((long double)number.mantissa, number.exponent) * 1000);
	/* Redis gives this error for a timeout that is too large, too. */
	if (number.is_infinite || (number.is_negative && value > 0) ||
	    value >= 0x1p63L)
		return resp_reject(call, "ERR timeout is negative");
	*ms = (uint64_t)value;
	return true;
}

static bool
may_wait(const struct resp_call *call)
{
	return !resp_runs_with_scripts(call) &&
	    call->identity->session != NULL && resp_may_wait(resp_of(call));
}

/*
 * Runs what takes, with the arguments from `first` up to, not including, `end`;
 * the one at `timeout` says how long to wait.
 */
static enum answer
take_or_wait(struct resp_call *call, resp_handler *take, uint32_t first,
    uint32_t end, uint32_t timeout)
{
	struct batch_mark mark = batch_builder_mark(call->batch);
	struct resp_call taking = *call;
	enum answer answer;
	uint64_t ms = 0;

	taking.arguments += first;
	taking.count = end - first;
	answer = take(&taking);
	call->hit_limit |= taking.hit_limit;
	if (answer != ANSWER_QUEUED)
		return answer;
	if (!take_timeout(call, timeout, &ms)) {
		batch_builder_rewind(call->batch, &mark);
		return ANSWER_REPLIED;
	}
	return may_wait(call) ? waiters_enter(call, &mark, ms) : answer;
}

/* BLPOP, BRPOP, BZPOPMIN, BZPOPMAX */
enum answer
resp_run_bpop(struct resp_call *call)
{
	return take_or_wait(
	    call, resp_pop_first, 0, call->count - 1, call->count - 1);
}

enum answer
resp_run_blmove(struct resp_call *call)
{
	return take_or_wait(call, resp_run_lmove, 0, 5, 5);
}

enum answer
resp_run_brpoplpush(struct resp_call *call)
{
	return take_or_wait(call, resp_run_rpoplpush, 0, 3, 3);
}

/* BLMPOP, BZMPOP */
enum answer
resp_run_bmpop(struct resp_call *call)
{
	return take_or_wait(call, resp_run_mpop, 1, call->count, 1);
}

/* Only a write can block, so a read first runs again as one. */
static enum answer
block_read(struct resp_call *call, const struct resp_stream_read *read,
    const struct resp_stream_entries *news)
{
	if (resp_may_write(call))
		return waiters_enter_read(call, read, news);
	resp_of(call)->will_wait = true;
	return ANSWER_WRITES;
}

enum answer
resp_run_xread(struct resp_call *call)
{
	struct resp_call reading = *call;
	struct resp_stream_read read;
	struct resp_stream_entries *news;
	uint32_t found;

	if (!may_wait(call))
		return resp_read_streams(call);
	if (!resp_take_stream_read(call, &read))
		return ANSWER_REPLIED;
	if (read.block_ms < 0)
		return resp_read_streams(call);
	/* The read must see the client's pending writes. */
	if (resp_may_write(call) && resp_of(call)->session->writes.count > 0)
		return ANSWER_WAITS;
	/* It has blocked in the previous worker, and so outlasts an error. */
	if (session_is_replaying(resp_of(call)->session))
		return block_read(call, &read, NULL);
	/* On the second pass, to block, it still reads from the store. */
	reading.batch = NULL;
	reading.may_move &= !resp_may_write(call);
	news = resp_find_stream_news(&reading, &read, &found);
	if (news == NULL)
		return resp_unread(&reading);
	if (found > 0)
		return resp_write_stream_news(&reading, &read, news, found);
	return block_read(call, &read, news);
}

enum answer
resp_run_xreadgroup(struct resp_call *call)
{
	struct group_read read;
	struct batch_mark mark;
	enum answer answer;

	if (!resp_parse_group_read(call, &read))
		return ANSWER_REPLIED;
	if (!resp_may_write(call) || !may_wait(call) || read.has_history)
		return resp_read_group(call, &read);
	/* A poll that would change nothing is a read, and needs no sync. */
	if (read.block_ms < 0)
		return resp_of(call)->session->writes.count == 0 &&
			resp_group_read_is_empty(call, &read)
		    ? ANSWER_READS
		    : resp_read_group(call, &read);
	mark = batch_builder_mark(call->batch);
	answer = resp_read_group(call, &read);
	return answer == ANSWER_QUEUED
	    ? waiters_enter(call, &mark, (uint64_t)read.block_ms)
	    : answer;
}

/* Arguments: a client ID, and "error" or "timeout" for its reply. */
void
resp_part_unblock(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	struct session *session;
	int64_t id;

	if (count != 2 || !decimal_parse(arguments[0], &id))
		return;
	TAILQ_FOREACH(session, &server->tcp->front->sessions, link) {
		struct resp *resp = resp_state(session);

		if (resp == NULL || resp->client.id != (uint64_t)id)
			continue;
		if (waiters_unblock(resp, resp_is_word(arguments[1], "error")))
			buffer_append_byte(out, '1');
		return;
	}
}

enum answer
resp_run_client_unblock(struct resp_call *call)
{
	struct slice words[2] = {
	    call->arguments[2], slice_of_string("timeout")};
	struct slice answers;
	int64_t id;

	if (call->count > 4)
		return resp_refuse_count(call);
	if (call->count == 4)
		words[1] = call->arguments[3];
	if (!resp_is_word(words[1], "timeout") &&
	    !resp_is_word(words[1], "error"))
		return resp_refuse(call,
		    "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
	if (!resp_take_integer(call, 2, &id))
		return ANSWER_REPLIED;
	if (!resp_server_ask(call, resp_part_unblock, words, 2, &answers))
		return ANSWER_WAITS;
	resp_write_integer(call->out, answers.size > 0);
	return ANSWER_REPLIED;
}
