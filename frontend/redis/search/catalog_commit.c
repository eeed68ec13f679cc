#include "frontend/redis/search/catalog_commit.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_stop.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/search/document_delete.h"
#include "frontend/redis/search/key_search.h"
#include "frontend/redis/search/search_queries.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_submit.h"

/* The delay before checking again whether there is room for writes. */
#define PAUSE_MS 5U

struct catalog_commit {
	struct write_waiter waiter; /* first: the token of a group */
	struct resp *resp;
	uint32_t reply_number;
	struct catalog_change change;
	struct arena memory; /* of the change */
	struct loop_timer *timer; /* starts the next attempt */
	uint64_t deadline_ms; /* for conflicts; 0 before the first */
	struct key_search *search; /* for SKIPINITIALSCAN, until it is done */
	/* For FT.DROPINDEX DD: */
	struct document_delete *deletion;
	uint64_t definition_hash; /* of the index that it empties */
	bool is_emptied;
	uint64_t deleted_count;
};

static void
make_plan(struct resp *resp, const struct catalog_change *change,
    struct catalog_plan *plan)
{
	*plan = (struct catalog_plan){.catalog = {.reader = &resp->tcp->reader,
					  .database = resp->client.database},
	    .counts = resp->tcp->resp->catalog_counts,
	    .missing_note = search_missing_note(resp)};
	plan->user = identity_rights(&resp->session->identity, &plan->error);
	if (plan->user != NULL)
		catalog_plan_make(plan, change);
	else
		plan->verdict = PLAN_FAILED;
}

/* Closes the commit. The session may be freed too. */
static void
fill_reply(struct catalog_commit *commit, const struct write_result *result)
{
	struct resp *resp = commit->resp;

	resp->catalog_commit = NULL;
	session_fill_reply(resp->session, commit->reply_number, result);
	catalog_commit_close(commit);
}

/* Like fill_reply(), with the text of an error, or with OK for NULL. */
static void
reply_with(struct catalog_commit *commit, const char *error)
{
	struct buffer reply = {0};

	if (error != NULL)
		resp_write_error(&reply, "%s", error);
	else
		resp_write_simple(&reply, "OK");
	commit->resp->waited = &reply;
	fill_reply(commit, &(struct write_result){.outcome = WRITE_EVALUATED});
	buffer_deinit(&reply);
}

static void
report_failure(struct catalog_commit *commit, const struct write_result *result)
{
	struct error err;

	if (commit->deleted_count == 0) {
		fill_reply(commit, result);
		return;
	}
	error_set(&err, STATUS_UNKNOWN,
	    "UNKNOWN %" PRIu64 " documents were already deleted; repeat the "
	    "command to finish: %s",
	    commit->deleted_count, result->reason);
	reply_with(commit, err.text);
}

static void
fail_commit(
    struct catalog_commit *commit, enum status status, const char *reason)
{
	report_failure(commit,
	    &(struct write_result){.outcome = WRITE_NOT_APPLIED,
		.status = status,
		.reason = reason});
}

static void
retry_after_conflict(struct catalog_commit *commit)
{
	const struct front *front = commit->resp->tcp->front;
	uint64_t now_ms = loop_now_ms(front->loop);

	if (commit->deadline_ms == 0)
		commit->deadline_ms = now_ms + front->limits.park_ms;
	if (now_ms <= commit->deadline_ms)
		loop_timer_start(commit->timer, 0);
	else
		fail_commit(commit, STATUS_BUSY,
		    "other clients keep changing the index");
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct catalog_commit *commit = (struct catalog_commit *)waiter;

	if (result->outcome != WRITE_EVALUATED)
		report_failure(commit, result);
	else if (result->worst == GROUP_APPLIED)
		reply_with(commit, NULL);
	else if (result->worst == GROUP_CONDITION_FAILED ||
	    result->worst == GROUP_REPLY_FULL)
		retry_after_conflict(commit);
	else
		fail_commit(commit, STATUS_INVALID,
		    "the store cannot hold the index's key");
}

static void
on_documents_deleted(
    void *context, uint64_t deleted_count, const struct write_result *failure)
{
	struct catalog_commit *commit = context;

	commit->deleted_count += deleted_count;
	commit->is_emptied = failure == NULL;
	if (failure == NULL)
		loop_timer_start(commit->timer, 0);
	else if (failure->status == STATUS_CONFLICT)
		retry_after_conflict(commit);
	else
		report_failure(commit, failure);
}

static void
delete_documents(struct catalog_commit *commit)
{
	struct resp *resp = commit->resp;
	const struct document_delete_options options = {
	    .link = resp->tcp->resp->indexer,
	    .session = resp->session,
	    .database = resp->client.database,
	    .index = commit->change.name,
	    .definition_hash = commit->definition_hash,
	    .on_done = on_documents_deleted,
	    .context = commit};

	document_delete_close(commit->deletion);
	commit->deletion = document_delete_start(&options);
}

static void
execute_plan(struct catalog_commit *commit, const struct catalog_plan *plan)
{
	bool has_documents = commit->change.verb == CATALOG_DROP_DOCUMENTS;
	struct error err;

	/* A new index of the same name may cover other keys. */
	if (has_documents &&
	    hash64(plan->index.value) != commit->definition_hash)
		fail_commit(commit, STATUS_BUSY,
		    "another client has changed the index");
	else if (has_documents && !commit->is_emptied)
		delete_documents(commit);
	else if (write_submit_group(commit->resp->tcp->front->write_client,
		     plan->commands, plan->command_count, &commit->waiter,
		     &err) != STATUS_OK)
		fail_commit(commit, err.code, err.text);
}

static void
attempt_change(struct catalog_commit *commit)
{
	struct catalog_plan plan;

	make_plan(commit->resp, &commit->change, &plan);
	if (plan.verdict == PLAN_ACCEPTED)
		execute_plan(commit, &plan);
	else if (plan.verdict == PLAN_FAILED ||
	    (plan.verdict == PLAN_DENIED && commit->deleted_count > 0))
		fail_commit(commit, plan.error.code, plan.error.text);
	else
		reply_with(commit, plan.error.text);
	catalog_plan_deinit(&plan);
}

/*
 * An index is derived from the store, and so cannot leave out older keys. A
 * client that asks for that would find them, and FT.DROPINDEX DD delete them.
 */
static void
check_nothing_is_skipped(struct catalog_commit *commit)
{
	enum key_search_result result;
	struct error err;

	if (key_search_step(commit->search, &result, &err) != STATUS_OK) {
		fail_commit(commit, err.code, err.text);
	} else if (result == KEY_SEARCH_FOUND) {
		reply_with(commit,
		    "ERR SKIPINITIALSCAN is not supported while keys with the "
		    "index's prefixes exist; omit it to index them too, or use "
		    "another prefix");
	} else if (result == KEY_SEARCH_NONE) {
		key_search_close(commit->search);
		commit->search = NULL;
		loop_timer_start(commit->timer, 0);
	}
}

static void
on_timer(void *context)
{
	struct catalog_commit *commit = context;
	const struct session *session = commit->resp->session;
	struct write_client *client = session->front->write_client;
	struct error err;

	if (session->stream == NULL)
		fail_commit(
		    commit, STATUS_UNAVAILABLE, "the client has disconnected");
	else if (session_stop_interrupts(session))
		fail_commit(
		    commit, STATUS_SHUTDOWN, "this worker is being restarted");
	else if (commit->search == NULL && !write_client_admit_step(client) &&
	    write_client_is_open(client))
		loop_timer_start(commit->timer, PAUSE_MS);
	else if (view_reader_refresh(session->front->reader, &err) != STATUS_OK)
		fail_commit(commit, err.code, err.text);
	else if (commit->search != NULL)
		check_nothing_is_skipped(commit);
	else
		attempt_change(commit);
}

static struct catalog_commit *
create_commit(struct resp *resp, const struct catalog_change *change,
    const struct catalog_plan *plan)
{
	struct catalog_commit *commit = mem_new(sizeof(*commit));
	struct slice *words;

	*commit = (struct catalog_commit){
	    .waiter = {on_result, resp->session->waiter.passes_fences},
	    .resp = resp,
	    .reply_number = session_next_reply(resp->session),
	    .change = *change,
	    .timer =
		loop_timer_create(resp->tcp->front->loop, on_timer, commit)};
	/* An alias may move to another index while documents are deleted. */
	if (change->verb == CATALOG_DROP_DOCUMENTS) {
		commit->change.name = plan->index.name;
		commit->definition_hash = hash64(plan->index.value);
	}
	commit->change.name = arena_dup(&commit->memory, commit->change.name);
	words = arena_new(&commit->memory, change->word_count * sizeof(*words));
	for (size_t i = 0; i < change->word_count; i++)
		words[i] = arena_dup(&commit->memory, change->words[i]);
	commit->change.words = words;
	if (plan->skipped_prefix_count > 0)
		commit->search = key_search_create(
		    &(struct key_search_options){.front = resp->tcp->front,
			.reader = &resp->tcp->reader,
			.database = resp->client.database,
			.prefixes = plan->skipped_prefixes,
			.prefix_count = plan->skipped_prefix_count,
			.timer = commit->timer});
	loop_timer_start(commit->timer, 0);
	return commit;
}

enum answer
catalog_commit_start(struct resp *resp, const struct catalog_change *change)
{
	struct resp_call *call = &resp->call;
	enum answer answer = ANSWER_REPLIED;
	struct catalog_plan plan;

	make_plan(resp, change, &plan);
	switch (plan.verdict) {
	case PLAN_ACCEPTED:
		resp->catalog_commit = create_commit(resp, change, &plan);
		*call->pending = (struct resp_pending){.form = call->form};
		answer = ANSWER_SUBMITTED;
		break;
	case PLAN_FAILED:
		resp_pending_fail(&plan.error, false, call->out);
		break;
	case PLAN_REFUSED:
		resp_write_error(call->out, "%s", plan.error.text);
		break;
	case PLAN_DENIED:
		answer = search_deny(call, change->name);
		break;
	}
	catalog_plan_deinit(&plan);
	return answer;
}

void
catalog_commit_close(struct catalog_commit *commit)
{
	if (commit == NULL)
		return;
	key_search_close(commit->search);
	document_delete_close(commit->deletion);
	loop_timer_close(commit->timer);
	arena_deinit(&commit->memory);
	mem_free(commit);
}
