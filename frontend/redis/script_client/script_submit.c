/* Turns a client's request into a queued call. */
#include "common/base/mem_release.h"
#include "common/engine/types/value_module.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/write_pacing.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/transactions/write_intent.h"
#include "frontend/redis/script_client/script_client.h"
#include "frontend/redis/script_client/script_client_private.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

/* Adds the caller's ACL to the request, if the caller is restricted. */
static enum status
add_user(struct session *session, struct script_request *request,
    struct buffer *memory, struct error *err)
{
	const struct user *known;
	struct user rights;

	if (!identity_is_limited(&session->identity))
		return STATUS_OK;
	known = identity_rights(&session->identity, err);
	if (known == NULL)
		return err->code;
	rights = *known;
	rights.secret_count = 0;
	user_encode(&rights, memory);
	request->is_limited = true;
	request->user = buffer_slice(memory);
	return STATUS_OK;
}

/* Returns NULL if the caller's ACL cannot be read. */
static struct script_call *
call_create(struct resp *resp, struct script_request *request,
    const struct slice *arguments, struct error *err)
{
	struct script_call *call = NULL;
	struct buffer user = {0};

	if (add_user(resp->session, request, &user, err) == STATUS_OK &&
	    script_call_check_size(request, arguments, err) == STATUS_OK)
		call = script_call_new(
		    &resp->tcp->scripts->pool, resp, request, arguments);
	buffer_deinit(&user);
	return call;
}

static void
enqueue(struct script_client *client, struct script_call *call)
{
	struct resp_scripts *scripts = &call->resp->scripts;

	call->number = ++client->last_number;
	/* Keep the scripts of one session adjacent. */
	if (scripts->last != NULL)
		TAILQ_INSERT_AFTER(&client->waiting, scripts->last, call, link);
	else
		TAILQ_INSERT_TAIL(&client->waiting, call, link);
	scripts->last = call;
	script_client_schedule(client);
}

/* Whether the workers, which run the scripts of all, need not wait for them. */
static bool
has_keys(const struct resp *resp)
{
	struct error ignored;

	return front_refresh(resp->tcp->front, &ignored) != STATUS_OK ||
	    resp_have_keys(&resp->call);
}

/* A single command may be here only because it follows a script. */
static bool
may_write_document(
    const struct resp *resp, const struct script_request *request)
{
	const struct resp_command *command = resp->call.command;

	if (request->only_loads || (command->flags & CMD_READONLY) != 0)
		return false;
	return !request->is_command || command->kind == KIND_COPY ||
	    resp_value_type(command) == VALUE_HASH ||
	    resp_value_type(command) == (enum value_type)VALUE_JSON;
}

static enum answer
submit_call(struct resp *resp, struct script_request *request,
    const struct slice *arguments, const struct batch_builder *system_writes)
{
	const struct resp_scripts *scripts = &resp->scripts;
	uint32_t due = scripts->taken - scripts->answered;
	struct script_call *call;
	struct error err;

	if (write_pacing_is_active(resp->tcp->front) &&
	    may_write_document(resp, request) &&
	    write_pacing_holds_script(resp->session))
		return ANSWER_WAITS;
	/* Writes in front come first, and scripts of which some were sent. */
	if (due > 0 && scripts->last == NULL) {
		resp->tcp->scripts->has_paused_session = true;
		return ANSWER_WAITS;
	}
	if (resp->session->writes.count > due || !has_keys(resp) ||
	    !session_claim_copy(resp->session))
		return ANSWER_WAITS;
	call = call_create(resp, request, arguments, &err);
	if (call == NULL) {
		if (resp->is_in_multi && err.code == STATUS_INVALID)
			resp_exec_fail(&err, false, resp->call.out);
		else
			resp_read_fail(&err, resp->call.out);
		return ANSWER_REPLIED;
	}
	call->system_writes = system_writes;
	call->consistency = script_gate_consistency(
	    resp, request->only_loads || write_intent_exists(&resp->call));
	/*
	 * An extended request may load or flush the worker's scripts, and a
	 * leader would commit without the system writes.
	 */
	call->runs_alone = request->is_extended || system_writes != NULL;
	enqueue(resp->tcp->scripts, call);
	*resp->call.pending = (struct resp_pending){.form = PENDING_SCRIPT};
	return ANSWER_SUBMITTED;
}

enum answer
script_client_submit(struct resp *resp, const struct script_request *script,
    const struct slice *arguments)
{
	struct script_request request = *script;

	request.database = resp->client.database;
	request.is_resp3 = resp->client.is_resp3;
	return submit_call(resp, &request, arguments, NULL);
}

enum answer
script_client_submit_multi(struct resp *resp,
    const struct script_request *multi,
    const struct batch_builder *system_writes)
{
	struct script_request request = *multi;

	return submit_call(resp, &request, NULL, system_writes);
}

bool
script_client_resubmit_multi(struct resp *resp,
    const struct script_request *multi,
    const struct batch_builder *system_writes)
{
	struct script_request request = *multi;
	struct error ignored;
	struct script_call *call = call_create(resp, &request, NULL, &ignored);

	if (call == NULL)
		return false;
	call->reply_number = resp->session->writes.oldest_reply;
	call->system_writes = system_writes;
	call->consistency = script_gate_consistency(resp, true);
	call->runs_alone = true;
	enqueue(resp->tcp->scripts, call);
	return true;
}

void
script_client_reply(
    struct resp *resp, const struct write_result *result, struct buffer *out)
{
	static const struct resp_pending written = {.form = PENDING_OK};
	struct reply_cursor cursor = result->commands;

	if (script_unreadable_find(resp->scripts.notes))
		tally_unreadable_result(
		    &resp->tcp->front->tally, METRIC_PROTOCOL_RESP);
	if (result->group.result == GROUP_APPLIED)
		mem_release_move(out, resp->scripts.reply);
	else
		resp_pending_reply(&written, &result->group, &cursor, out);
}
