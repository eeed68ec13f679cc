#include "frontend/core/session/edit_commit.h"

#include <stddef.h>

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/session/commits.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/session/write_pacing.h"
#include "frontend/core/session/write_quota.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/write_client/write_submit.h"

/*
 * One reservation may not be enough, because writes of other nodes may be in
 * flight. More than a few conflicts mean that some writer does not see it.
 */
#define CONFLICTS_MAX 8u

/*
 * The key is reserved for twice the duration of the failed attempt, plus this
 * margin, as for a script. The limit protects writers from a stalled node.
 */
#define RESERVED_MS_MIN 300u

/* The delay before checking again for room, or for another reservation. */
#define PAUSE_MS 5u

#define SLOT_MOVED_TEXT "the key has just moved to another shard"

struct edit_commit {
	struct write_waiter waiter; /* first: the token of a group */
	const struct element_edit *edit;
	struct session *session;
	const struct tcp_store *store;
	struct entity_tags *tags;
	uint32_t reply_number;
	struct edit_plan plan;
	struct loop_timer *timer; /* starts the next attempt */
	struct cold_wait cold;
	uint64_t ticket; /* of the reservation, or TICKET_NONE */
	uint64_t sent_ms; /* of the last attempt */
	unsigned conflicts;
};

void
edit_commit_close(struct edit_commit *commit)
{
	if (commit == NULL)
		return;
	loop_timer_close(commit->timer);
	cold_reads_release(&commit->cold);
	edit_plan_deinit(&commit->plan);
	mem_free(commit);
}

enum edit_verdict
edit_commit_verdict(const struct edit_commit *commit)
{
	return commit->plan.verdict;
}

/* Fills the reply. The commit may be closed when this returns. */
static void
finish_commit(struct edit_commit *commit, const struct write_result *result)
{
	static const struct write_result moved = {.outcome = WRITE_NOT_APPLIED,
	    .status = STATUS_UNAVAILABLE,
	    .reason = SLOT_MOVED_TEXT};
	bool has_moved = result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_MOVED;

	reservations_end(commit->session->front->reservations, commit->ticket);
	session_fill_reply(
	    commit->session, commit->reply_number, has_moved ? &moved : result);
}

static void
fail_commit(struct edit_commit *commit, enum status status, const char *reason)
{
	finish_commit(commit,
	    &(struct write_result){.outcome = WRITE_NOT_APPLIED,
		.status = status,
		.reason = reason});
}

/* The writes that were in flight when the key was reserved are now applied. */
static void
on_barrier(struct write_waiter *waiter, const struct write_result *result)
{
	struct edit_commit *commit = (struct edit_commit *)waiter;

	loop_timer_start(commit->timer, 0);
}

static void
reserve_and_retry(struct edit_commit *commit)
{
	struct front *front = commit->session->front;
	uint64_t took_ms = loop_now_ms(front->loop) - commit->sent_ms;
	struct buffer keys = {0};

	reservation_key_add(&keys, commit->edit->database, commit->edit->key);
	commit->ticket = reservations_make(front->reservations, commit->ticket,
	    buffer_slice(&keys), RESERVED_MS_MIN + 2 * took_ms);
	buffer_deinit(&keys);
	commit->waiter.on_result = on_barrier;
	if (!write_submit_barrier(front->write_client, &commit->waiter))
		loop_timer_start(commit->timer, PAUSE_MS);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct edit_commit *commit = (struct edit_commit *)waiter;
	/* The store may check the type before the condition. */
	bool is_conflict = result->outcome == WRITE_EVALUATED &&
	    (result->group.result == GROUP_CONDITION_FAILED ||
		result->group.result == GROUP_WRONG_TYPE);

	if (!is_conflict)
		finish_commit(commit, result);
	else if (++commit->conflicts < CONFLICTS_MAX)
		reserve_and_retry(commit);
	else
		fail_commit(
		    commit, STATUS_BUSY, "other clients keep changing the key");
}

static bool
add_commands(struct batch_builder *batch, const void *source)
{
	const struct edit_plan *plan = source;

	for (size_t i = 0; i < plan->count; i++)
		if (!batch_builder_add(batch, &plan->commands[i]))
			return false;
	return true;
}

/* Sends the plan, or schedules another attempt if it has to wait. */
static enum status
submit_plan(struct edit_commit *commit, struct error *err)
{
	struct front *front = commit->session->front;
	enum admission admission = WRITE_ADMITTED;
	struct batch_cursor commands;
	struct write_draft draft;

	if (write_submit_draft(front->write_client, add_commands, &commit->plan,
		&draft, err) != STATUS_OK)
		return err->code;
	commands = batch_builder_since(draft.batch, &draft.begun);
	/* After a conflict it has reserved its key, and others wait for it. */
	if (reservations_hold(front->reservations, commands, commit->ticket) ||
	    (write_pacing_is_active(front) && commit->conflicts == 0 &&
		write_pacing_holds(commit->session, commands)))
		admission = WRITE_HELD;
	else if (front->usage.page->has_limits)
		admission = write_quota_admit(
		    front->write_quota, commands, ORIGIN_SCRIPT, err);
	if (admission == WRITE_ADMITTED) {
		commit->waiter.on_result = on_result;
		commit->sent_ms = loop_now_ms(front->loop);
		(void)commits_send(
		    front, &commit->waiter, NULL, draft.batch, &draft.begun);
		return STATUS_OK;
	}
	batch_builder_rewind(draft.batch, &draft.begun);
	if (admission == WRITE_REFUSED)
		return err->code;
	loop_timer_start(commit->timer, PAUSE_MS);
	return STATUS_OK;
}

static enum status
plan_edit(struct edit_commit *commit, struct error *err)
{
	return element_edit_plan(
	    commit->edit, commit->store, commit->tags, &commit->plan, err);
}

/* Returns STATUS_COLD if on_read() will schedule another attempt. */
static enum status
plan_or_await_disk(struct edit_commit *commit, struct error *err)
{
	struct front *front = commit->session->front;
	enum status status;

	if (view_reader_refresh(front->reader, err) != STATUS_OK)
		return err->code;
	status = plan_edit(commit, err);
	if (status != STATUS_COLD ||
	    cold_reads_await(front->cold, &commit->cold, commit->conflicts))
		return status;
	cold_reads_let_wait(front->cold, true);
	status = plan_edit(commit, err);
	cold_reads_let_wait(front->cold, false);
	return status;
}

static void
on_read(struct cold_wait *wait)
{
	struct edit_commit *commit = (struct edit_commit *)((char *)wait -
	    offsetof(struct edit_commit, cold));

	loop_timer_start(commit->timer, 0);
}

static void
attempt_edit(struct edit_commit *commit)
{
	static const struct write_result refused = {.outcome = WRITE_EVALUATED,
	    .group.result = GROUP_CONDITION_FAILED,
	    .worst = GROUP_CONDITION_FAILED};
	struct error err;
	enum status status = plan_or_await_disk(commit, &err);

	if (status == STATUS_COLD)
		return;
	if (status == STATUS_OK && commit->plan.verdict != EDIT_ACCEPTED)
		finish_commit(commit, &refused);
	else if (status != STATUS_OK || submit_plan(commit, &err) != STATUS_OK)
		fail_commit(commit, err.code, err.text);
}

static void
on_timer(void *context)
{
	struct edit_commit *commit = context;
	struct front *front = commit->session->front;

	if (commit->session->stream == NULL)
		fail_commit(
		    commit, STATUS_UNAVAILABLE, "the client has disconnected");
	else if (session_stop_interrupts(commit->session))
		fail_commit(
		    commit, STATUS_SHUTDOWN, "this worker is being restarted");
	else if (!write_client_admit_step(front->write_client) &&
	    write_client_is_open(front->write_client))
		loop_timer_start(commit->timer, PAUSE_MS);
	else
		attempt_edit(commit);
}

struct edit_commit *
edit_commit_start(const struct element_edit *edit, struct session *session,
    const struct tcp_store *store, struct entity_tags *tags)
{
	struct edit_commit *commit = mem_new(sizeof(*commit));

	*commit = (struct edit_commit){.edit = edit,
	    .session = session,
	    .store = store,
	    .tags = tags,
	    .reply_number = session_next_reply(session),
	    .cold.on_read = on_read,
	    .ticket = TICKET_NONE};
	commit->timer =
	    loop_timer_create(session->front->loop, on_timer, commit);
	loop_timer_start(commit->timer, 0);
	return commit;
}
