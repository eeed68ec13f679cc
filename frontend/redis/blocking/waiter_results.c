/* Handles the result of a blocked client's pop. */
#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/reply.h"
#include "common/net/stream.h"
#include "common/engine/types/elements.h"
#include "frontend/core/session/session_stop.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/blocking/waiters_private.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

enum judgement {
	TAKES_SOME,
	TAKES_NOTHING,
	MEETS_OTHERS, /* a source key has the wrong type */
	FAILS,
};

/* Classifies the result of a pop, and sets *taken to the popped elements. */
static enum judgement
judge(const struct waiter *waiter, const struct write_result *result,
    struct slice *taken)
{
	struct reply_cursor cursor = result->commands;
	struct reply_command command;

	switch (result->group.result) {
	case GROUP_APPLIED:
		while (reply_cursor_next_command(&cursor, &command))
			if (command.old.size > 0) {
				*taken = command.old;
				return TAKES_SOME;
			}
		return TAKES_NOTHING;
	case GROUP_REFUSED:
		/* The source of a BLMOVE was empty. */
		return result->group.reason == ELEMENTS_ABSENT ? TAKES_NOTHING
							       : FAILS;
	case GROUP_WRONG_TYPE:
		/*
		 * A wrong type of BLMOVE's destination, or of a consumer's
		 * stream, ends the wait, as in Redis.
		 */
		return !waiter->is_consumer &&
			result->group.failed < waiter->place_count
		    ? MEETS_OTHERS
		    : FAILS;
	default:
		return FAILS;
	}
}

/* Records the popped elements, so that the pop can be undone. */
static void
keep(struct waiter *waiter, const struct reply_group *group, struct slice taken)
{
	/* After CLIENT REPLY OFF, a reply that is not sent is no loss. */
	if (resp_session_mutes(&waiter->resp->client))
		return;
	if (waiter->pending.form == PENDING_MOVED) {
		/* A rotation within one list is a single command. */
		if (waiter->command_count > 1)
			waiter->moved = group->sequence + 1;
		return;
	}
	/* A copy of a BLMPOP of 60 MB could exhaust the worker's memory. */
	waiter->borrows_taken = taken.size > VALUE_BYTES_MAX;
	if (!waiter->borrows_taken)
		taken = arena_dup(&waiter->memory, taken);
	CHECK(varint_sized_take(&taken, &waiter->taken_from));
	waiter->taken = value_result_elements(taken);
	CHECK(waiter->taken.count > 0);
}

/* Keeps the client blocked, unless its wait ended during the pop. */
static void
go_on(struct waiter *waiter)
{
	struct session *session = waiter->resp->session;

	if (waiter->end != WAITER_STAYS) {
		waiter_answer_nothing(waiter);
		return;
	}
	waiter_release_reply(waiter);
	session->is_parked = true;
	/* A stopping worker passed over this client while its pop was sent. */
	if (session->front->stage >= FRONT_ENDS_IDLE &&
	    !session_stop_spares(session))
		stream_close(session->stream);
	waiter_note_keys(waiter);
}

/* Returns true if the failure is transient, so that a retry may succeed. */
static bool
is_passing(enum status status)
{
	return status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT ||
	    status == STATUS_BUSY || status == STATUS_LIMITED ||
	    status == STATUS_NOT_LEADER || status == STATUS_NO_SPACE;
}

/* A pop has completed. After a BLMOVE, its destination may be ready. */
static void
count_result(struct waiter *waiter)
{
	struct waiters *waiters = waiter->waiters;
	struct wait_key *chained = waiter_find_chained_key(waiter);

	waiter->aimed->key->sent--;
	waiters->completed++;
	if (chained != NULL) {
		wait_table_note(&waiters->table, chained);
		waiters->has_chained = true;
	}
	waiters_run_soon(waiters);
}

void
waiter_on_result(struct write_waiter *write, const struct write_result *result)
{
	struct waiter *waiter = (struct waiter *)write;
	struct reply_cursor cursor = result->commands;
	enum judgement judgement = FAILS;
	struct slice taken;
	struct error err;

	count_result(waiter);
	waiter->state = WAITER_WAITS;
	if (result->outcome == WRITE_EVALUATED)
		judgement = judge(waiter, result, &taken);
	if (judgement == TAKES_NOTHING || judgement == MEETS_OTHERS) {
		waiter->may_have_wrong_type |= judgement == MEETS_OTHERS;
		/* Another worker was faster, which may call for a claim. */
		waiter->aimed->key->has_news = true;
		/* A new client that saw an element has not blocked yet. */
		if (waiter->end == WAITER_STAYS)
			waiter_block(waiter);
		go_on(waiter);
		return;
	}
	/* A blocked client outlasts an election or a short disk. */
	if (result->outcome == WRITE_NOT_APPLIED &&
	    is_passing(result->status)) {
		waiters_retry_later(waiter->waiters);
		go_on(waiter);
		return;
	}
	/* A delivery stays pending in its group, so it needs no undo. */
	if (judgement == TAKES_SOME && !waiter->is_consumer)
		keep(waiter, &result->group, taken);
	/* There may be more, for others. */
	wait_table_note(&waiter->waiters->table, waiter->aimed->key);
	if (result->outcome == WRITE_EVALUATED) {
		resp_pending_reply(
		    &waiter->pending, &result->group, &cursor, &waiter->reply);
	} else {
		error_set(&err, result->status, "%s", result->reason);
		resp_pending_fail(
		    &err, result->outcome == WRITE_UNKNOWN, &waiter->reply);
	}
	waiter_answer(waiter);
}
