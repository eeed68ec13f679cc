#include "frontend/redis/script_client/script_call.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/ipc/message.h"
#include "common/protocols/workers/script_change.h"
#include "common/protocols/workers/script_message.h"
#include "common/loop/loop.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/core/session/reservations.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/trace.h"
#include "frontend/redis/bulk/staged_value.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/script_client/script_stats.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_submit.h"

/* Limits of the pool: the number of calls, and the size of each buffer kept. */
#define POOL_CALLS_MAX 4096
#define KEEP_BYTES_MAX 1024

/* Room for the fixed fields of a message with one script. */
#define HEADERS_BYTES 64U

static struct script_call *
take(struct script_call_pool *pool)
{
	struct script_call *call = TAILQ_FIRST(&pool->calls);

	if (call == NULL)
		return mem_new(sizeof(*call));
	TAILQ_REMOVE(&pool->calls, call, link);
	pool->count--;
	*call = (struct script_call){.request = call->request,
	    .reply = call->reply,
	    .new_names = call->new_names,
	    .notes = call->notes};
	return call;
}

static void
append_words(struct buffer *out, const struct slice *words, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		sized_append(out, words[i]);
}

enum status
script_call_check_size(const struct script_request *script,
    const struct slice *arguments, struct error *err)
{
	size_t bytes = HEADERS_BYTES + script->user.size + script->text.size +
	    script->arguments.size;

	for (uint32_t i = 0; arguments != NULL && i < script->argument_count;
	     i++)
		bytes += sizeof(uint32_t) + arguments[i].size;
	if (bytes <= IPC_PAYLOAD_BYTES_MAX)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the arguments and any watched keys exceed %u bytes in total",
	    BATCH_BYTES_MAX);
}

struct script_call *
script_call_new(struct script_call_pool *pool, struct resp *resp,
    const struct script_request *script, const struct slice *arguments)
{
	struct script_call *call = take(pool);
	struct front *front = resp->tcp->front;
	struct script_request request = *script;
	struct buffer *words = &call->reply; /* until there is one */

	if (script->is_command) {
		request.argument_count = 0;
		u32_append(words, script->argument_count);
		append_words(words, arguments, script->argument_count);
		request.text = buffer_slice(words);
	}
	/* The cluster port checks only the keys that a script declares. */
	request.client = script_client_number(resp->client.id,
	    resp->call.server->refuses_cross_slot, resp->client.is_no_touch,
	    resp->session->waiter.passes_fences);
	request.reports_calls = UNLIKELY(front->trace != NULL) &&
	    !script->is_command && trace_shows_calls(front->trace);
	script_request_add(&call->request, &request);
	if (!script->is_command && arguments != NULL)
		append_words(&call->request, arguments, script->argument_count);
	buffer_clear(words, KEEP_BYTES_MAX);
	call->pool = pool;
	call->ticket = TICKET_NONE;
	call->resp = resp;
	call->is_lua = !script->is_multi;
	call->reply_number = session_next_reply(resp->session);
	resp->scripts.taken++;
	call->due_ms = loop_now_ms(front->loop) + front->limits.park_ms;
	return call;
}

static void
discard(struct script_call *call)
{
	buffer_deinit(&call->request);
	buffer_deinit(&call->reply);
	buffer_deinit(&call->new_names);
	buffer_deinit(&call->notes);
	mem_free(call);
}

void
script_call_free(struct script_call *call)
{
	struct script_call_pool *pool = call->pool;

	buffer_deinit(&call->staged.keys);
	buffer_deinit(&call->staged.reserved);
	if (pool->count == POOL_CALLS_MAX) {
		discard(call);
		return;
	}
	buffer_clear(&call->request, KEEP_BYTES_MAX);
	buffer_clear(&call->reply, KEEP_BYTES_MAX);
	buffer_clear(&call->new_names, KEEP_BYTES_MAX);
	buffer_clear(&call->notes, KEEP_BYTES_MAX);
	TAILQ_INSERT_HEAD(&pool->calls, call, link);
	pool->count++;
}

void
script_calls_free(struct script_calls *calls)
{
	struct script_call *call;

	while ((call = TAILQ_FIRST(calls)) != NULL) {
		TAILQ_REMOVE(calls, call, link);
		script_call_free(call);
	}
}

void
script_call_pool_deinit(struct script_call_pool *pool)
{
	struct script_call *call;

	while ((call = TAILQ_FIRST(&pool->calls)) != NULL) {
		TAILQ_REMOVE(&pool->calls, call, link);
		discard(call);
	}
}

bool
script_call_is_oldest(const struct script_call *call)
{
	return session_reply_is_due(call->resp->session, call->reply_number);
}

/* Publishes the script's messages, now that its writes have committed. */
static void
publish(const struct script_call *call)
{
	struct slice rest = call->resp->scripts.notes;
	struct script_publication next;

	while (script_publication_take(&rest, &next)) {
		const struct message message = {.is_sharded = next.is_sharded,
		    .channel = next.channel,
		    .text = next.text};

		resp_publish(call->resp, &message);
	}
}

static void
ignore_result(struct write_waiter *waiter, const struct write_result *result)
{
}

static bool
add_deletes(struct batch_builder *batch, const void *keys)
{
	struct slice rest = buffer_slice(keys);
	struct command deletion = {
	    .op = COMMAND_DELETE, .database = SYSTEM_DATABASE};

	while (bytes_take(&rest, STAGED_KEY_BYTES, &deletion.key))
		if (!batch_builder_add(batch, &deletion))
			return false;
	return true;
}

/* Deletes what value_builder.h has left over; otherwise it expires. */
static void
delete_staged_values(const struct script_call *call)
{
	static struct write_waiter waiter = {.on_result = ignore_result};
	struct error ignored;

	(void)!write_submit(call->resp->tcp->front->write_client, add_deletes,
	    &call->staged.keys, &waiter, &ignored);
}

void
script_call_deliver(struct script_call *call, const struct write_result *result)
{
	struct resp *resp = call->resp;
	struct resp_scripts *scripts = &resp->scripts;

	if (UNLIKELY(call->ticket != TICKET_NONE))
		reservations_end(resp->tcp->front->reservations, call->ticket);
	if (UNLIKELY(buffer_size(&call->staged.keys) > 0))
		delete_staged_values(call);
	scripts->answered++;
	if (scripts->last == call)
		scripts->last = NULL;
	if (scripts->slow == call)
		scripts->slow = NULL;
	scripts->reply = buffer_slice(&call->reply);
	scripts->notes = result->outcome == WRITE_EVALUATED &&
		result->group.result == GROUP_APPLIED
	    ? buffer_slice(&call->notes)
	    : SLICE_EMPTY;
	if (call->is_lua)
		scripts->taken_bytes = script_taken_find(scripts->notes);
	publish(call);
	script_stats_add(resp, scripts->notes);
	/* This call may free the session. */
	session_fill_reply(resp->session, call->reply_number, result);
	script_call_free(call);
}

void
script_calls_deliver(
    struct script_calls *calls, const struct write_result *result)
{
	struct script_call *call;

	while ((call = TAILQ_FIRST(calls)) != NULL) {
		TAILQ_REMOVE(calls, call, link);
		script_call_deliver(call, result);
	}
}

struct write_result
script_call_refusal(const struct error *err)
{
	return (struct write_result){.outcome = WRITE_NOT_APPLIED,
	    .status = err->code,
	    .reason = err->text};
}

void
script_calls_fail(struct script_calls *calls, const struct error *err)
{
	const struct write_result result = script_call_refusal(err);

	script_calls_deliver(calls, &result);
}

void
script_call_note_refusals(const struct script_call *call, struct slice refusals)
{
	const struct identity *identity = &call->resp->session->identity;
	struct script_refusal refusal;

	while (call->defeats == 0 && script_refusal_take(&refusals, &refusal))
		if (refusal.access > ACCESS_NO_LOGIN &&
		    refusal.access <= ACCESS_NO_CHANNEL)
			refusals_note(identity, (enum access)refusal.access,
			    REFUSED_IN_SCRIPT, refusal.object,
			    slice_of_string(identity_name(identity)));
}
