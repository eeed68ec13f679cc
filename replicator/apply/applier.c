#include "replicator/apply/applier.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "common/protocols/workers/apply_message.h"
#include "common/ipc/ipc_client.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "replicator/audit/audit_entry.h"
#include "replicator/node/replicator.h"
#include "replicator/writes/writes.h"

/* Of a message, unless its first entry alone is larger. */
#define REQUEST_BYTES ((size_t)1 << 20)
#define REQUEST_ENTRIES_MAX 1024
#define REQUEST_KEEP_BYTES_MAX ((size_t)4 << 20)

/*
 * While nobody waits for it, messages go no more often than this, unless they
 * grow large: to wake storaged costs the same for one entry or for hundreds.
 */
#define LULL_MS 10
#define LULL_BYTES_MAX (REQUEST_BYTES / 4)

/* Longer than the interval at which a frontend with watchers sends reads. */
#define READER_MS 1000

/* How long until storaged is asked again: it has no room, or cannot read. */
#define HOLD_MS 20
#define TROUBLE_MS 1000
#define WARN_INTERVAL_MS 10000

/*
 *   AWAY --connected--> ASKING --where to go on--> IDLE <--> SENDING
 *    ^                                              ^           |
 *    |                                              |  refused  v
 *    +-- lost, from any                             +------- HOLDING
 */
enum applier_state {
	APPLIER_AWAY,
	APPLIER_ASKING, /* how far storaged is */
	APPLIER_IDLE, /* nothing in flight */
	APPLIER_SENDING, /* an APPLY is in flight */
	APPLIER_HOLDING, /* refused: waits a moment */
};

static const bool moves[5][5] = {
    [APPLIER_AWAY] = {[APPLIER_ASKING] = true},
    [APPLIER_ASKING] = {[APPLIER_AWAY] = true, [APPLIER_IDLE] = true},
    [APPLIER_IDLE] = {[APPLIER_AWAY] = true, [APPLIER_SENDING] = true},
    [APPLIER_SENDING] = {[APPLIER_AWAY] = true,
	[APPLIER_IDLE] = true,
	[APPLIER_HOLDING] = true},
    [APPLIER_HOLDING] = {[APPLIER_AWAY] = true, [APPLIER_IDLE] = true},
};

TAILQ_HEAD(wait_list, applied_wait);

struct applier {
	struct applier_options options;
	struct loop *loop;
	struct ipc_client *client;
	struct replicator *replicator; /* NULL: not begun */
	struct writes *writes;
	void (*on_audit)(void *context, uint64_t index, struct slice entry);
	void *audit_context;
	enum applier_state state;
	struct loop_task work; /* sends, at the end of a turn */
	struct loop_timer *hold;
	struct loop_timer *lull;
	struct loop_timer *absence; /* runs while storaged restarts */
	uint64_t sent_ms; /* when the last message went */
	uint64_t reader_until_ms; /* see applier_note_reader() */
	struct wait_list waits; /* for what is not applied */
	struct buffer request; /* in flight, or the last one */
	uint64_t sent_index; /* of the last entry in it */
	struct buffer audit; /* that entry, if it is for who audits */
	unsigned pause_count; /* hands over nothing unless 0 */
	bool is_damaged;
	uint64_t applied_index; /* and answered */
	uint64_t skipped_index; /* up to there nothing is fed */
	struct store_position found; /* at the start */
	struct log_limiter limiter;
};

static void on_ready(void *context, uint64_t incarnation);
static void on_reply(void *context, enum status status, struct slice payload);
static void on_lost(void *context);
static void on_absence_overdue(void *context);
static void on_hold_over(void *context);
static void on_lull_over(void *context);
static void work_run(void *context);

static void
applier_move(struct applier *applier, enum applier_state to)
{
	CHECK(moves[applier->state][to]);
	applier->state = to;
}

enum status
applier_create(struct loop *loop, const struct applier_options *options,
    struct applier **out, struct error *err)
{
	struct applier *applier = mem_new(sizeof(*applier));
	struct ipc_client_options client = {.path = options->path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = applier};

	*out = NULL;
	applier->options = *options;
	TAILQ_INIT(&applier->waits);
	applier->loop = loop;
	applier->work = (struct loop_task){.run = work_run, .context = applier};
	applier->hold = loop_timer_create(loop, on_hold_over, applier);
	applier->lull = loop_timer_create(loop, on_lull_over, applier);
	applier->absence = loop_timer_create(loop, on_absence_overdue, applier);
	applier->limiter.interval_ms = WARN_INTERVAL_MS;
	if (ipc_client_create(loop, &client, &applier->client, err) !=
	    STATUS_OK) {
		applier_close(applier);
		return error_wrap(err, "storaged");
	}
	*out = applier;
	return STATUS_OK;
}

void
applier_close(struct applier *applier)
{
	if (applier == NULL)
		return;
	ipc_client_close(applier->client);
	loop_task_cancel(applier->loop, &applier->work);
	loop_timer_close(applier->hold);
	loop_timer_close(applier->lull);
	loop_timer_close(applier->absence);
	buffer_deinit(&applier->request);
	buffer_deinit(&applier->audit);
	mem_free(applier);
}

void
applier_begin(struct applier *applier, struct replicator *replicator,
    struct writes *writes, uint64_t applied_index)
{
	CHECK(applier->replicator == NULL);
	applier->replicator = replicator;
	applier->writes = writes;
	applier->applied_index = applied_index;
	replicator_note_store(replicator, &applier->found);
	applier_wake(applier);
}

void
applier_set_audit(struct applier *applier,
    void (*on_entry)(void *context, uint64_t index, struct slice entry),
    void *context)
{
	applier->on_audit = on_entry;
	applier->audit_context = context;
}

void
applier_wake(struct applier *applier)
{
	if (applier->state == APPLIER_IDLE)
		loop_defer(applier->loop, &applier->work);
}

void
applier_note_reader(struct applier *applier)
{
	applier->reader_until_ms = loop_now_ms(applier->loop) + READER_MS;
}

void
applier_await(struct applier *applier, struct applied_wait *wait)
{
	CHECK(wait->index > applier->applied_index);
	TAILQ_INSERT_TAIL(&applier->waits, wait, link);
	applier_wake(applier);
}

void
applier_forget(struct applier *applier, struct applied_wait *wait)
{
	TAILQ_REMOVE(&applier->waits, wait, link);
}

static void
tell_applied(struct applier *applier)
{
	struct applied_wait *next;

	writes_on_index(applier->writes, applier->applied_index);
	for (struct applied_wait *wait = TAILQ_FIRST(&applier->waits);
	     wait != NULL; wait = next) {
		next = TAILQ_NEXT(wait, link);
		if (wait->index > applier->applied_index)
			continue;
		applier_forget(applier, wait);
		wait->on_applied(wait->context);
	}
}

static void
note_durable(struct applier *applier, uint64_t index)
{
	replicator_note_durable(applier->replicator,
	    index < applier->applied_index ? index : applier->applied_index);
}

/* Not while a message is under way: its answers are of entries before. */
static void
skip(struct applier *applier)
{
	if (applier->skipped_index <= applier->applied_index)
		return;
	applier->applied_index = applier->skipped_index;
	replicator_skip(applier->replicator, applier->applied_index);
	writes_on_skipped(applier->writes);
	tell_applied(applier);
}

void
applier_skip(struct applier *applier, const struct apply_state *state)
{
	applier->skipped_index = state->durable_index;
	/* Of those that it has now, nothing is known. */
	applier->is_damaged = false;
	writes_on_applied(
	    applier->writes, state->store_clock_ms, state->features);
	if (applier->state != APPLIER_SENDING)
		skip(applier);
	note_durable(applier, state->durable_index);
	applier_wake(applier);
}

void
applier_pause(struct applier *applier)
{
	applier->pause_count++;
}

void
applier_resume(struct applier *applier)
{
	CHECK(applier->pause_count > 0);
	applier->pause_count--;
	applier_wake(applier);
}

uint64_t
applier_applied_index(const struct applier *applier)
{
	return applier->applied_index;
}

bool
applier_is_damaged(const struct applier *applier)
{
	return applier->is_damaged;
}

bool
applier_is_connected(const struct applier *applier)
{
	return applier->state >= APPLIER_IDLE;
}

static void
fail(struct applier *applier, const struct error *err)
{
	applier->options.on_failure(applier->options.context, err);
}

/* Sending */

/*
 * Puts in what is committed, as much as goes in one message. One that is to be
 * audited is the last: whoever audits wants to see the store as it is then.
 */
static enum status
fill_request(struct applier *applier, uint64_t *count, struct error *err)
{
	struct committed next;

	buffer_clear(&applier->audit, REQUEST_KEEP_BYTES_MAX);
	for (*count = 0; *count < REQUEST_ENTRIES_MAX &&
	     buffer_size(&applier->request) < REQUEST_BYTES &&
	     buffer_size(&applier->audit) == 0 &&
	     replicator_next(applier->replicator, &next);
	     ++*count) {
		bool is_audit = audit_entry_is(next.commands);

		CHECK(next.index == applier->applied_index + 1 + *count);
		if (!apply_request_add(&applier->request, next.term,
			is_audit ? SLICE_EMPTY : next.commands)) {
			/* An entry alone has room in every request. */
			CHECK(*count > 0);
			return replicator_rewind(
			    applier->replicator, next.index - 1, err);
		}
		if (is_audit)
			buffer_append_slice(&applier->audit, next.commands);
	}
	return STATUS_OK;
}

/* Whether more is to gather first. */
static bool
is_lull(struct applier *applier)
{
	uint64_t now_ms = loop_now_ms(applier->loop);

	if (now_ms >= applier->sent_ms + LULL_MS ||
	    now_ms < applier->reader_until_ms ||
	    buffer_size(&applier->request) > LULL_BYTES_MAX ||
	    !TAILQ_EMPTY(&applier->waits) ||
	    writes_count(applier->writes) > 0 ||
	    writes_await_index(applier->writes))
		return false;
	if (!loop_timer_is_running(applier->lull))
		loop_timer_start(
		    applier->lull, applier->sent_ms + LULL_MS - now_ms);
	return true;
}

static void
on_lull_over(void *context)
{
	struct applier *applier = context;

	applier_wake(applier);
}

static void
work_run(void *context)
{
	struct applier *applier = context;
	uint64_t count;
	struct error err;

	if (applier->state != APPLIER_IDLE || applier->replicator == NULL ||
	    applier->pause_count > 0 || is_lull(applier))
		return;
	buffer_clear(&applier->request, REQUEST_KEEP_BYTES_MAX);
	apply_request_start(&applier->request, applier->applied_index + 1,
	    writes_count(applier->writes) > 0);
	if (fill_request(applier, &count, &err) != STATUS_OK) {
		fail(applier, &err);
		return;
	}
	if (count == 0)
		return;
	applier->sent_index = applier->applied_index + count;
	applier->sent_ms = loop_now_ms(applier->loop);
	applier_move(applier, APPLIER_SENDING);
	ipc_client_send(
	    applier->client, IPC_APPLY, buffer_slice(&applier->request));
}

static void
on_ready(void *context, uint64_t incarnation)
{
	struct applier *applier = context;

	log_event(
	    LOG_INFO, "storaged_found", "incarnation=%016" PRIx64, incarnation);
	loop_timer_stop(applier->absence);
	applier_move(applier, APPLIER_ASKING);
	ipc_client_send(applier->client, IPC_STATE, SLICE_EMPTY);
}

static void
on_absence_overdue(void *context)
{
	const struct applier *applier = context;

	log_event(LOG_WARN, "storaged_lost",
	    "applied=%" PRIu64 " text=\"storaged is still down\"",
	    applier->applied_index);
}

/* Only the supervisor knows whether storaged has crashed, and logs that. */
static void
on_lost(void *context)
{
	struct applier *applier = context;

	log_event(LOG_INFO, "storaged_lost", "applied=%" PRIu64,
	    applier->applied_index);
	loop_timer_start(
	    applier->absence, failure_timeout_of_restart_ms(SILENCE_OF_WORKER));
	loop_timer_stop(applier->hold);
	loop_task_cancel(applier->loop, &applier->work);
	if (applier->state != APPLIER_AWAY)
		applier_move(applier, APPLIER_AWAY);
}

/* Hearing */

/*
 * Where to go on: behind what storaged has, and behind what it has answered
 * here, whichever is first.
 */
static enum status
on_state(struct applier *applier, struct slice payload, struct error *err)
{
	struct apply_state state;

	if (apply_state_decode(payload, &state, err) != STATUS_OK)
		return err->code;
	applier_move(applier, APPLIER_IDLE);
	if (applier->replicator == NULL) {
		applier->found = (struct store_position){state.applied_index,
		    state.store_clock_ms,
		    (state.features & FEATURE_SHARDS) != 0};
		applier->options.on_state(applier->options.context, &state);
		return STATUS_OK;
	}
	log_event(LOG_INFO, "storaged_is_back",
	    "applied=%" PRIu64 " answered=%" PRIu64, state.applied_index,
	    applier->applied_index);
	if (state.applied_index < applier->applied_index)
		applier->applied_index = state.applied_index;
	/* It may have lost what it had taken over. */
	if (state.applied_index < applier->skipped_index)
		applier->skipped_index = 0;
	if (replicator_rewind(
		applier->replicator, applier->applied_index, err) != STATUS_OK)
		return err->code;
	skip(applier);
	return STATUS_OK;
}

/* Who sent the batches of an entry, beside what came of them. */
static enum status
tell_answers(struct applier *applier, const struct apply_entry *entry,
    struct apply_reply *reply, struct error *err)
{
	bool has_answers = reply->answers.size > 0;
	struct bundle_origins bundle;
	struct batch_origin origin;
	uint32_t count = 0;

	if (has_answers && !apply_reply_next_entry(reply, &count))
		return error_set(
		    err, STATUS_INVALID, "the reply covers too few entries");
	if (entry->bundle.size == 0)
		return STATUS_OK;
	if (bundle_origins_decode(entry->bundle, &bundle, err) != STATUS_OK)
		return err->code;
	writes_on_applied(
	    applier->writes, bundle.stamp_ms, bundle_origins_features(bundle));
	writes_on_bundle(applier->writes, entry->term, entry->bundle);
	while (has_answers && bundle_origins_next(&bundle, &origin)) {
		enum status status;
		struct slice content;

		if (!apply_reply_next_answer(reply, &status, &content))
			return error_set(err, STATUS_INVALID,
			    "the reply covers too few batches");
		writes_on_answer(
		    applier->writes, entry->index, &origin, status, content);
	}
	return STATUS_OK;
}

static enum status
take_answers(
    struct applier *applier, struct apply_reply *reply, struct error *err)
{
	struct apply_request request;
	struct apply_entry entry;

	if (apply_request_decode(
		buffer_slice(&applier->request), &request, err) != STATUS_OK)
		return err->code;
	if (reply->entry_count > request.entry_count)
		return error_set(
		    err, STATUS_INVALID, "the reply covers too many entries");
	for (uint32_t i = 0; i < reply->entry_count; i++) {
		CHECK(apply_request_next(&request, &entry));
		if (tell_answers(applier, &entry, reply, err) != STATUS_OK)
			return err->code;
		applier->applied_index = entry.index;
	}
	tell_applied(applier);
	if (applier->applied_index == applier->sent_index)
		return STATUS_OK;
	return replicator_rewind(
	    applier->replicator, applier->applied_index, err);
}

static void
tell_audit(struct applier *applier)
{
	if (buffer_size(&applier->audit) > 0 &&
	    applier->applied_index == applier->sent_index)
		applier->on_audit(applier->audit_context,
		    applier->applied_index, buffer_slice(&applier->audit));
}

/* The entry behind what was applied was refused. */
static enum status
on_refused(
    struct applier *applier, const struct apply_reply *reply, struct error *err)
{
	bool is_full =
	    reply->status == STATUS_BUSY || reply->status == STATUS_NO_SPACE;
	uint64_t suppressed;

	error_set(err, reply->status, "entry %" PRIu64 ": %.*s",
	    applier->applied_index + 1, (int)reply->text.size,
	    (const char *)reply->text.data);
	applier->is_damaged |= !is_full;
	/* These pass; all others say that it is another log. */
	if (!is_full && reply->status != STATUS_CORRUPT &&
	    reply->status != STATUS_IO)
		return err->code;
	if (log_limiter_pass(
		&applier->limiter, loop_now_ms(applier->loop), &suppressed))
		log_event(is_full ? LOG_WARN : LOG_ERROR, "apply_refused",
		    "reason=\"%s\" suppressed=%" PRIu64, err->text, suppressed);
	applier_move(applier, APPLIER_HOLDING);
	loop_timer_start(applier->hold, is_full ? HOLD_MS : TROUBLE_MS);
	return STATUS_OK;
}

static enum status
on_applied(struct applier *applier, struct slice payload, struct error *err)
{
	struct apply_reply reply;

	if (apply_reply_decode(payload, &reply, err) != STATUS_OK ||
	    take_answers(applier, &reply, err) != STATUS_OK)
		return err->code;
	replicator_note_space(applier->replicator, reply.progress.space);
	applier->is_damaged = reply.progress.is_damaged;
	skip(applier);
	note_durable(applier, reply.progress.durable_index);
	if (reply.status != STATUS_OK)
		return on_refused(applier, &reply, err);
	applier_move(applier, APPLIER_IDLE);
	tell_audit(applier);
	return STATUS_OK;
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct applier *applier = context;
	struct error err;

	if (status != STATUS_OK)
		error_set(&err, status, "storaged: %.*s", (int)payload.size,
		    (const char *)payload.data);
	else if (applier->state == APPLIER_ASKING)
		status = on_state(applier, payload, &err);
	else
		status = on_applied(applier, payload, &err);
	if (status != STATUS_OK)
		fail(applier, &err);
	else
		applier_wake(applier);
}

static void
on_hold_over(void *context)
{
	struct applier *applier = context;

	applier_move(applier, APPLIER_IDLE);
	applier_wake(applier);
}
