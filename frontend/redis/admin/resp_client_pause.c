/* CLIENT PAUSE and UNPAUSE, and the switches of a connection. */
#include "frontend/redis/admin/resp_client_pause.h"

#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "frontend/core/bus.h"
#include "frontend/core/front_handover.h"
#include "frontend/core/front_pause.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/session/write_fence.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "frontend/redis/commands/scripts/script_text.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

/* How often CLIENT PAUSE asks whether the earlier writes have ended. */
#define POLL_MS 2u
/* A shorter pause could end between two polls, and so waits for nothing. */
#define AWAITED_MS_MIN 10
/* The arguments of resp_part_pause(). */
#define PAUSE_WORDS 3u

/* Returns true if the script of an EVAL or EVALSHA has the flag no-writes. */
static bool
declares_no_writes(const struct resp_call *call)
{
	const struct tcp_store *store = call->store;
	struct script_request script;
	char name[SCRIPT_NAME_BYTES];
	char key[SCRIPT_KEY_BYTES];
	struct tcp_entry entry;
	unsigned flags;
	bool found = false;
	struct error ignored;

	if (resp_script_parse(
		call->command, call->arguments, call->count, &script) != NULL)
		return false;
	if (script.by_digest) {
		if (!resp_script_name(script.text, name) ||
		    front_refresh(resp_of(call)->tcp->front, &ignored) !=
			STATUS_OK ||
		    store->get(store->context, SYSTEM_DATABASE,
			resp_script_key(name, key), &entry, &found,
			&ignored) != STATUS_OK ||
		    !found)
			return false;
		script.text = entry.value;
	}
	return script_header_check(script.text, &flags, &ignored) ==
	    STATUS_OK &&
	    (flags & SCRIPT_FLAG_NO_WRITES) != 0;
}

static void
check_may_write(void *context, const struct resp_call *call)
{
	uint64_t flags = call->command->flags;
	bool *may_write = context;

	if ((flags & (CMD_SCRIPT | CMD_READONLY | CMD_SCRIPT_CACHE)) ==
	    CMD_SCRIPT)
		*may_write |= !declares_no_writes(call);
	else
		*may_write |= (flags & CMD_WRITE) != 0 ||
		    call->command->kind == KIND_PUBLISH;
}

bool
resp_pause_holds(struct resp *resp)
{
	const struct resp_call *call = &resp->call;
	bool may_write = false;

	/* CLIENT PAUSE itself is retried once the other workers answer. */
	if (resp->tcp->front->pause == FRONT_PAUSES_NONE ||
	    resp->question != NULL || resp->client.is_sentinel ||
	    call->command->kind == KIND_CLIENT_UNPAUSE)
		return false;
	/* The pause may be waiting for the script that is to be killed. */
	if (call->command->run == resp_run_script_kill)
		return false;
	if (!resp->is_in_multi)
		check_may_write(&may_write, call);
	else if (call->command->kind == KIND_EXEC)
		resp_transaction_show(resp->client.transaction, call,
		    check_may_write, &may_write);
	return session_is_paused(resp->session, may_write);
}

/*
 * Later requests only read, and may never cease. A blocked client that waits
 * for elements has nothing in flight.
 */
static bool
has_earlier_writes(const struct front *front)
{
	const struct session *session;

	/* After a restart, the old process finishes its open requests. */
	if (!adoption_is_over(front->adoption))
		return true;
	TAILQ_FOREACH(session, &front->sessions, link)
		if (pending_writes_has_older(
			&session->writes, front->pause_start_ns) &&
		    (session->writes.count > 1 || session->stream == NULL ||
			!session->protocol->progress(session).is_parked))
			return true;
	return false;
}

/*
 * Arguments: the milliseconds, what waits, and the time of the command; only
 * the time: the pause ends. A repeated or delayed request does not undo a later
 * command. The answer is not empty while writes from before the pause are in
 * flight.
 */
void
resp_part_pause(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	struct front *front = server->tcp->front;
	uint64_t given_ns;
	int64_t ms;

	if (count == 0 || arguments[count - 1].size != sizeof(given_ns))
		return;
	given_ns = u64_load(arguments[count - 1].data);
	if (count != PAUSE_WORDS) {
		front_pause_end(front, given_ns);
	} else if (decimal_parse(arguments[0], &ms) && ms >= 0) {
		struct pause pause = {
		    .scope = resp_is_word(arguments[1], "write")
			? FRONT_PAUSES_WRITES
			: FRONT_PAUSES_ALL,
		    .end_ms = loop_now_ms(front->loop) + (uint64_t)ms};

		front_pause_begin(front, pause, given_ns);
	}
	if (front->pause != FRONT_PAUSES_NONE && has_earlier_writes(front))
		buffer_append_byte(out, 1);
}

/*
 * As in Redis, the data must not change after the reply. Each repetition
 * extends the pause, which therefore counts from the reply.
 */
static bool
awaits_earlier_writes(struct resp_call *call, const struct slice *words)
{
	struct slice answers;
	struct resp *resp;

	if (call->identity->session == NULL || !resp_may_wait(resp_of(call)))
		return false;
	resp = resp_of(call);
	if (!resp_server_ask(
		call, resp_part_pause, words, PAUSE_WORDS, &answers))
		return true;
	/* CLIENT UNPAUSE may have ended the pause. */
	if (resp->tcp->front->pause == FRONT_PAUSES_NONE)
		return false;
	/* The bus misses this worker while its successor takes the socket. */
	if (answers.size == 0 && !has_earlier_writes(resp->tcp->front))
		return false;
	bus_question_repeat(resp->question, POLL_MS);
	return true;
}

/* The successor waits for this process to end, so PAUSE cannot wait here. */
static enum answer
leave_to_successor(struct resp_call *call)
{
	struct resp *resp = resp_of(call);

	if (!session_is_passable(resp->session))
		return resp_refuse(call,
		    "ERR this worker is stopping, and writes may be in flight: "
		    "try again");
	bus_question_close(resp->question);
	resp->question = NULL;
	session_set_paused(resp->session, true);
	return ANSWER_WAITS;
}

enum answer
resp_run_client_pause(struct resp_call *call)
{
	const struct session *session = call->identity->session;
	uint8_t now[sizeof(uint64_t)];
	struct slice words[PAUSE_WORDS] = {call->arguments[2],
	    slice_of_string("all"), slice_of(now, sizeof(now))};
	int64_t ms;

	if (call->count > 4)
		return resp_refuse_count(call);
	if (!resp_take_timeout(call, 2, &ms))
		return ANSWER_REPLIED;
	if (call->count == 4)
		words[1] = call->arguments[3];
	if (!resp_is_word(words[1], "write") && !resp_is_word(words[1], "all"))
		return resp_refuse(
		    call, "ERR CLIENT PAUSE mode must be WRITE or ALL");
	if (session != NULL && session->front->stage != FRONT_SERVES &&
	    resp_may_wait(resp_of(call)))
		return leave_to_successor(call);
	u64_store(now, clock_monotonic_ns(&clock_system));
	if (ms >= AWAITED_MS_MIN && awaits_earlier_writes(call, words))
		return ANSWER_WAITS;
	return resp_server_broadcast(call, resp_part_pause, words, PAUSE_WORDS);
}

enum answer
resp_run_client_unpause(struct resp_call *call)
{
	uint8_t now[sizeof(uint64_t)];
	struct slice word = slice_of(now, sizeof(now));

	u64_store(now, clock_monotonic_ns(&clock_system));
	return resp_server_broadcast(call, resp_part_pause, &word, 1);
}

static enum answer
take_switch(struct resp_call *call, bool *is_on)
{
	if (!resp_is_word(call->arguments[2], "on") &&
	    !resp_is_word(call->arguments[2], "off"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	*is_on = resp_is_word(call->arguments[2], "on");
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

/* This only sets a flag, because no client is evicted. */
enum answer
resp_run_client_no_evict(struct resp_call *call)
{
	return take_switch(call, &resp_of(call)->is_kept);
}

enum answer
resp_run_client_no_touch(struct resp_call *call)
{
	return take_switch(call, &call->session->is_no_touch);
}

enum answer
resp_run_client_cross_slot(struct resp_call *call)
{
	return take_switch(call, &call->session->allows_cross_slot);
}

enum answer
resp_run_client_import_source(struct resp_call *call)
{
	struct session *session = resp_of(call)->session;
	bool is_import = session->waiter.passes_fences;
	enum answer answer = take_switch(call, &is_import);

	write_fence_set_import(session, is_import);
	return answer;
}
