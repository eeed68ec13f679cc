#include "frontend/core/session/staged_commit.h"

#include "common/base/mem.h"
#include "common/engine/command/event_label.h"
#include "common/loop/loop.h"
#include "common/engine/types/type_encoding.h"
#include "frontend/core/session/commits.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/session/staging.h"
#include "frontend/core/session/write_quota.h"
#include "frontend/write_client/write_submit.h"

/* The delay before checking again for room, or for a reserved key. */
#define PAUSE_MS 5u

struct staged_commit {
	struct write_waiter waiter; /* first: the token of the group */
	struct session *session;
	uint32_t reply_number;
	struct buffer bytes; /* of `commands`, until staging has its own copy */
	struct batch commands;
	uint32_t *positions; /* one for each command */
	struct staging *staging; /* NULL: not begun, or not needed */
	struct loop_timer *timer; /* starts the next step */
};

void
staged_commit_close(struct staged_commit *commit)
{
	if (commit == NULL)
		return;
	loop_timer_close(commit->timer);
	staging_close(commit->staging);
	buffer_deinit(&commit->bytes);
	mem_free(commit->positions);
	mem_free(commit);
}

uint32_t
staged_commit_position(const struct staged_commit *commit, uint32_t command)
{
	return commit->positions[command];
}

/* Fills the reply. The commit may be closed when this returns. */
static void
finish_commit(struct staged_commit *commit, const struct write_result *result)
{
	static const struct write_result moved = {.outcome = WRITE_NOT_APPLIED,
	    .status = STATUS_UNAVAILABLE,
	    .reason = "the key has just moved to another shard"};
	bool has_moved = result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_MOVED;

	session_fill_reply(
	    commit->session, commit->reply_number, has_moved ? &moved : result);
}

static void
fail_commit(
    struct staged_commit *commit, enum status status, const char *reason)
{
	finish_commit(commit,
	    &(struct write_result){.outcome = WRITE_NOT_APPLIED,
		.status = status,
		.reason = reason});
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	finish_commit((struct staged_commit *)waiter, result);
}

static bool
add_label(struct batch_builder *batch, enum event_label label,
    const struct command *about)
{
	const struct command command =
	    event_label_command(label, about->database, about->key);

	return batch_builder_add(batch, &command);
}

static bool
add_commands(struct batch_builder *batch, const void *source)
{
	const struct staged_commit *commit = source;
	struct batch_cursor rest = batch_cursor_at_start(&commit->commands);
	uint32_t first = batch->end.command_count;
	struct batch_cursor counted = rest;
	struct command command;
	uint32_t count = 0;
	bool group_end;

	while (batch_cursor_next(&rest, &command, &group_end)) {
		const struct command begun = command;
		bool moves = staging_moves(commit->staging, &command, rest);

		/* A move must have the event of the write that it replaces. */
		if (moves &&
		    !add_label(batch,
			event_label_find(
			    mutation_command_of(command.value)->event),
			&command))
			return false;
		if (!staging_add(commit->staging, &command, &rest, batch))
			return false;
		while (counted.next < rest.next &&
		    batch_cursor_next(&counted, &command, &group_end))
			commit->positions[count++] =
			    batch->end.command_count - first - 1;
		if (moves && !add_label(batch, EVENT_LABEL_NONE, &begun))
			return false;
	}
	return true;
}

static enum admission
check_admission(
    struct front *front, struct batch_cursor commands, struct error *err)
{
	if (reservations_hold(front->reservations, commands, TICKET_NONE))
		return WRITE_HELD;
	return front->usage.page->has_limits
	    ? write_quota_admit(
		  front->write_quota, commands, ORIGIN_CLIENT, err)
	    : WRITE_ADMITTED;
}

static enum admission
send_group(struct staged_commit *commit, struct error *err)
{
	struct front *front = commit->session->front;
	enum admission admission;
	struct write_draft draft;

	if (write_submit_draft(front->write_client, add_commands, commit,
		&draft, err) != STATUS_OK)
		return WRITE_REFUSED;
	admission = check_admission(
	    front, batch_builder_since(draft.batch, &draft.begun), err);
	if (admission == WRITE_ADMITTED)
		(void)commits_send(
		    front, &commit->waiter, NULL, draft.batch, &draft.begun);
	else
		batch_builder_rewind(draft.batch, &draft.begun);
	return admission;
}

static void
on_staged(void *context, const struct write_result *failure)
{
	struct staged_commit *commit = context;

	if (failure != NULL)
		finish_commit(commit, failure);
	else
		loop_timer_start(commit->timer, 0);
}

/* The hidden key is outside the size limits, so they are checked first. */
static enum admission
start_staging(struct staged_commit *commit, struct error *err)
{
	struct front *front = commit->session->front;
	enum admission admission = check_admission(
	    front, batch_cursor_at_start(&commit->commands), err);

	if (admission != WRITE_ADMITTED)
		return admission;
	commit->staging =
	    staging_start(front, &commit->commands, on_staged, commit, err);
	if (commit->staging == NULL)
		return WRITE_REFUSED;
	commit->commands = *staging_commands(commit->staging);
	buffer_deinit(&commit->bytes);
	return WRITE_ADMITTED;
}

static void
on_timer(void *context)
{
	struct staged_commit *commit = context;
	struct write_client *client = commit->session->front->write_client;
	enum admission admission = WRITE_HELD;
	struct error err;

	if (commit->session->stream == NULL) {
		fail_commit(
		    commit, STATUS_UNAVAILABLE, "the client has disconnected");
		return;
	}
	if (write_client_admit_step(client) || !write_client_is_open(client))
		admission =
		    commit->staging == NULL && staging_helps(&commit->commands)
		    ? start_staging(commit, &err)
		    : send_group(commit, &err);
	if (admission == WRITE_REFUSED)
		fail_commit(commit, err.code, err.text);
	else if (admission == WRITE_HELD &&
	    session_stop_interrupts(commit->session))
		fail_commit(
		    commit, STATUS_SHUTDOWN, "this worker is being restarted");
	else if (admission == WRITE_HELD)
		loop_timer_start(commit->timer, PAUSE_MS);
}

struct staged_commit *
staged_commit_start(
    struct session *session, struct batch_cursor commands, uint32_t count)
{
	struct staged_commit *commit = mem_new(sizeof(*commit));

	commit->waiter.on_result = on_result;
	commit->waiter.passes_fences = session->waiter.passes_fences;
	commit->session = session;
	commit->reply_number = session_next_reply(session);
	buffer_append(&commit->bytes, commands.next,
	    (size_t)(commands.end - commands.next));
	commit->commands.commands = buffer_slice(&commit->bytes);
	commit->commands.command_count = count;
	commit->positions = mem_new_array(count, sizeof(*commit->positions));
	commit->timer =
	    loop_timer_create(session->front->loop, on_timer, commit);
	loop_timer_start(commit->timer, 0);
	return commit;
}
