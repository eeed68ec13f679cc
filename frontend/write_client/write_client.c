/*
 * Groups are added to the open batch at the end of a queue. work_run()
 * registers the writer with the sink, and then sends the first batch, one at a
 * time. The reply delivers a result to each group, and removes the batch. If
 * the sink is lost the batch stays first, and is sent again under the same
 * number. A deadline reports the groups that have waited too long.
 */
#include "frontend/write_client/write_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/limits.h"
#include "common/base/mem.h"
#include "common/engine/command/fence.h"
#include "common/ipc/ipc_client.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/os/random.h"
#include "frontend/write_client/gather.h"
#include "frontend/write_client/write_batch.h"
#include "frontend/write_client/write_client_state.h"
#include "frontend/write_client/write_screen.h"

#define STALLED_WRITE_MS failure_timeout(SILENCE_OF_WORKER, 1000)

/* How long until a sink that refused is asked again. */
#define HOLD_MS 20

/* Preludes that have no effect must not hold up the batches behind theirs. */
#define PRELUDES_MAX 64

/* Applying such a batch takes less time than its commit. */
#define SMALL_BATCH_BYTES 4096U

/* The store applies a plain write in about twice this time. */
#define NS_PER_WRITE 1000U
#define SHARE_MAX 65536U

static const char *const state_names[] = {
    "away", "idle", "joining", "sending", "holding"};

static const bool moves[5][5] = {
    [CLIENT_AWAY] = {[CLIENT_IDLE] = true},
    [CLIENT_IDLE] = {[CLIENT_AWAY] = true,
	[CLIENT_JOINING] = true,
	[CLIENT_SENDING] = true},
    [CLIENT_JOINING] =
	{[CLIENT_AWAY] = true, [CLIENT_IDLE] = true, [CLIENT_HOLDING] = true},
    [CLIENT_SENDING] =
	{[CLIENT_AWAY] = true, [CLIENT_IDLE] = true, [CLIENT_HOLDING] = true},
    [CLIENT_HOLDING] = {[CLIENT_AWAY] = true, [CLIENT_IDLE] = true},
};

static void on_ready(void *context, uint64_t incarnation);
static void on_reply(void *context, enum status status, struct slice payload);
static void on_lost(void *context);
static void on_absence_overdue(void *context);
static void on_deadline(void *context);
static void work_run(void *context);
static void on_hold_over(void *context);

/* Batch numbers */

uint64_t
write_client_answered_sequence(const struct write_client *client)
{
	return client->answered_sequence;
}

bool
write_client_has_answered(const struct write_client *client, uint32_t batch)
{
	const struct write_batch *first = TAILQ_FIRST(&client->queue);

	if (first == NULL)
		return true;
	/*
	 * The rest of a split batch has no number. Numbers wrap around, so only
	 * those from the first queued batch to the next one are unanswered.
	 */
	return first->place != 0 &&
	    batch - first->place > client->last_place + 1 - first->place;
}

uint32_t
write_client_next(const struct write_client *client)
{
	const struct write_batch *last =
	    TAILQ_LAST(&client->queue, write_queue);

	return last != NULL && !last->is_closed ? last->place
						: client->last_place + 1;
}

/* The time of a commit, and a connection's share that follows from it */

/* Call when a message is sent. */
static void
client_note_sent(struct write_client *client, size_t size, uint64_t now_ns)
{
	client->small_sent_ns = size <= SMALL_BATCH_BYTES ? now_ns : 0;
}

/* The estimate rises slowly, since a batch may have waited for other work. */
/* Call when the sink has replied to it. */
static void
client_note_reply(
    struct write_client *client, enum status status, uint64_t now_ns)
{
	uint64_t took_ns = now_ns - client->small_sent_ns;

	/* With any other status the batch waits on, or has timed out. */
	client->decision_count += status == STATUS_OK ||
	    status == STATUS_NO_SPACE || status == STATUS_CORRUPT ||
	    status == STATUS_IO || status == STATUS_VERSION;
	if (status != STATUS_OK || client->small_sent_ns == 0)
		return;
	client->commit_ns = client->commit_ns == 0
	    ? took_ns
	    : u64_min(took_ns, client->commit_ns + client->commit_ns / 32);
}

uint64_t
write_client_commit_ns(const struct write_client *client)
{
	return client->commit_ns;
}

uint32_t
write_client_share(const struct write_client *client)
{
	return (uint32_t)u64_max(WRITE_SHARE_MIN,
	    u64_min(client->commit_ns / NS_PER_WRITE, SHARE_MAX));
}

/* How long writes may wait, whether a step is admitted, and what is owed */

void
write_client_set_limits(
    struct write_client *client, size_t bytes_max, uint64_t wait_ms)
{
	client->options.bytes_max = bytes_max;
	client->options.wait_ms = wait_ms;
}

void
write_client_postpone(struct write_client *client, uint64_t most_ns)
{
	const struct write_batch *first = TAILQ_FIRST(&client->queue);

	if (most_ns == 0 && client->postponed_ns != 0) {
		client->postponed_ns = 0;
		loop_defer(client->loop, &client->work);
	} else if (most_ns > 0 && first != NULL && !first->is_closed &&
	    first->place != client->postponed_place) {
		client->postponed_place = first->place;
		client->postponed_ns =
		    clock_monotonic_ns(&clock_system) + most_ns;
	}
}

size_t
write_client_waiting_bytes(const struct write_client *client)
{
	return client->waiting_bytes;
}

void
write_client_await_room(struct write_client *client)
{
	client->lacks_room = true;
}

/* Returns true if a batch of this client, not of its sibling, is unreported. */
static bool
client_owes_results(const struct write_client *client)
{
	struct write_batch *batch;

	TAILQ_FOREACH(batch, &client->queue, link) {
		if (!batch->is_reported)
			return true;
	}
	return false;
}

bool
write_client_is_idle(const struct write_client *client)
{
	return !client_owes_results(client) &&
	    (client->sibling == NULL || !client_owes_results(client->sibling));
}

bool
write_client_is_pending(const struct write_client *client, uint64_t *progress)
{
	*progress = client->decision_count;
	return !TAILQ_EMPTY(&client->queue);
}

bool
write_client_admit_step(struct write_client *client)
{
	if (write_client_has_room(client))
		return true;
	if (client->has_extra_step ||
	    client->waiting_bytes >= client->options.bytes_max)
		return false;
	client->has_extra_step = true;
	return true;
}

/* Gathering, sending and answering batches */

static void
client_move(struct write_client *client, enum client_state to)
{
	CHECK(moves[client->state][to]);
	log_event(LOG_DEBUG, "write_client_moved", "from=%s to=%s",
	    state_names[client->state], state_names[to]);
	client->state = to;
}

/* Becomes a new writer instance, from the sink's point of view. */
static void
writer_renew(struct write_client *client)
{
	random_fill(client->writer, sizeof(client->writer));
	client->is_registered = false;
	client->next_number = 1;
}

enum status
write_client_create(struct loop *loop,
    const struct write_client_options *options, struct write_client **out,
    struct error *err)
{
	struct write_client *client = mem_new(sizeof(*client));
	struct ipc_client_options ipc = {.path = options->path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = client};

	CHECK(options->on_result != NULL && options->wait_ms > 0);
	*out = NULL;
	client->options = *options;
	client->options.path = mem_dup_string(options->path);
	client->loop = loop;
	client->away_since_ms = loop_now_ms(loop);
	client->work.run = work_run;
	client->work.context = client;
	client->deadline = loop_timer_create(loop, on_deadline, client);
	client->hold = loop_timer_create(loop, on_hold_over, client);
	client->absence = loop_timer_create(loop, on_absence_overdue, client);
	client->gathered = loop_timer_create(loop, work_run, client);
	TAILQ_INIT(&client->queue);
	writer_renew(client);
	if (ipc_client_create(loop, &ipc, &client->ipc, err) != STATUS_OK) {
		write_client_close(client);
		return error_wrap(err, "write sink");
	}
	*out = client;
	return STATUS_OK;
}

struct write_client *
write_client_sibling(struct write_client *client)
{
	struct error err;

	if (client->sibling == NULL) {
		/* Only a path can be refused, and this one was taken. */
		CHECK(write_client_create(client->loop, &client->options,
			  &client->sibling, &err) == STATUS_OK);
		client->sibling->sibling = client;
	}
	return client->sibling;
}

bool
write_client_is_open(const struct write_client *client)
{
	return client->state != CLIENT_AWAY ||
	    loop_now_ms(client->loop) - client->away_since_ms <
	    client->options.wait_ms;
}

bool
write_client_has_room(struct write_client *client)
{
	bool has_room = client->waiting_bytes <= client->options.bytes_max / 2;

	if (!has_room)
		client->lacks_room = true;
	return has_room;
}

static void
bytes_move(struct write_client *client, size_t added, size_t removed)
{
	client->waiting_bytes += added;
	client->waiting_bytes -= removed;
	metrics_set(METRIC_GATE_PARKED_BYTES, 0, 0,
	    client->waiting_bytes +
		(client->sibling != NULL ? client->sibling->waiting_bytes : 0));
}

/* To be called where the owner's callbacks may be. */
static void
room_tell(struct write_client *client)
{
	if (!client->lacks_room || !write_client_has_room(client))
		return;
	client->lacks_room = false;
	client->has_extra_step = false;
	if (client->options.on_room != NULL)
		client->options.on_room(client->options.context);
}

static struct write_batch *
batch_new(struct write_client *client)
{
	struct write_batch *batch = client->spare;

	client->spare = NULL;
	return batch != NULL ? batch : write_batch_create();
}

/* Done with: it is in no queue any more. */
static void
batch_free(struct write_client *client, struct write_batch *batch)
{
	if (client->spare != NULL) {
		write_batch_close(batch);
		return;
	}
	write_batch_reset(batch);
	client->spare = batch;
}

static void
batch_remove(struct write_client *client, struct write_batch *batch)
{
	TAILQ_REMOVE(&client->queue, batch, link);
	bytes_move(client, 0, batch->size_bytes);
}

/* The draft gets its first group. */
static void
enqueue(struct write_client *client, struct write_batch *batch)
{
	batch->place = ++client->last_place;
	batch->queued_ms = loop_now_ms(client->loop);
	batch->deadline_ms = batch->queued_ms + client->options.wait_ms;
	client->draft = NULL;
	TAILQ_INSERT_TAIL(&client->queue, batch, link);
	if (!loop_timer_is_running(client->deadline))
		loop_timer_start(client->deadline, client->options.wait_ms);
}

/* The batch to which groups are added now. */
static struct write_batch *
open_batch(struct write_client *client)
{
	struct write_batch *last = TAILQ_LAST(&client->queue, write_queue);

	if (last != NULL && !last->is_closed)
		return last;
	if (client->draft == NULL)
		client->draft = batch_new(client);
	return client->draft;
}

enum status
write_client_begin(
    struct write_client *client, struct batch_builder **out, struct error *err)
{
	*out = NULL;
	if (UNLIKELY(!write_client_is_open(client)))
		return error_set(err, STATUS_UNAVAILABLE,
		    "the store is not accepting writes right now");
	if (UNLIKELY(client->waiting_bytes > 0 &&
		client->waiting_bytes >= client->options.bytes_max) &&
	    !client->allows_excess) {
		client->lacks_room = true;
		return error_set(err, STATUS_BUSY,
		    "%zu bytes of writes are already queued",
		    client->waiting_bytes);
	}
	client->open = open_batch(client);
	*out = &client->open->builder;
	return STATUS_OK;
}

void
write_client_allow_excess(struct write_client *client, bool allows)
{
	client->allows_excess = allows;
}

uint32_t
write_client_commit(struct write_client *client, void *token)
{
	struct write_batch *batch = client->open;
	size_t before = batch->size_bytes;

	write_batch_take(batch, token);
	bytes_move(client, batch->size_bytes, before);
	if (batch == client->draft)
		enqueue(client, batch);
	loop_defer(client->loop, &client->work);
	return batch->place;
}

void
write_client_turn(struct write_client *client)
{
	CHECK(client->open->group_count > 0);
	client->open->is_closed = true;
}

static void
registration_send(struct write_client *client)
{
	struct batch_builder builder = {0};
	struct batch_origin origin = {0};

	memcpy(origin.writer, client->writer, WRITER_ID_BYTES);
	client_note_sent(client, 0, clock_monotonic_ns(&clock_system));
	client_move(client, CLIENT_JOINING);
	ipc_client_send(
	    client->ipc, IPC_WRITE, batch_builder_finish(&builder, &origin, 0));
	batch_builder_deinit(&builder);
}

static void
batch_send(struct write_client *client, struct write_batch *batch)
{
	struct batch_origin origin = {
	    .number = client->next_number, .answered = client->next_number - 1};

	memcpy(origin.writer, client->writer, WRITER_ID_BYTES);
	/* One that may have been applied keeps its number until it is known. */
	CHECK(!batch->is_in_doubt || batch->number == origin.number);
	if (batch->is_in_doubt)
		metrics_add(METRIC_GATE_RESENDS, 0, 0, 1);
	metrics_add(METRIC_GATE_BATCHES, 0, 0, 1);
	metrics_observe(METRIC_GATE_BATCH_GROUPS, 0, 0, batch->group_count);
	batch->number = origin.number;
	batch->is_closed = true;
	batch->is_resent = batch->is_in_doubt;
	batch->is_in_doubt = true;
	gather_sent(&client->gather, batch->group_count,
	    clock_monotonic_ns(&clock_system));
	client_note_sent(client, batch->size_bytes, client->gather.sent_ns);
	client_move(client, CLIENT_SENDING);
	ipc_client_lend(client->ipc, IPC_WRITE,
	    batch_builder_finish(
		batch->refusal != NULL ? &batch->screened : &batch->builder,
		&origin, batch->stamp));
}

/* Whether a batch to which groups may still come is to wait for them. */
static bool
gathers_more(struct write_client *client, const struct write_batch *first)
{
	uint64_t now_ns = clock_monotonic_ns(&clock_system);
	uint64_t delay_ns = first->is_closed
	    ? 0
	    : u64_max(gather_delay(&client->gather, first->group_count, now_ns),
		  u64_excess(client->postponed_ns, now_ns));

	if (delay_ns == 0)
		loop_timer_stop(client->gathered);
	else if (!loop_timer_is_running(client->gathered))
		loop_timer_start_ns(client->gathered, delay_ns);
	return delay_ns > 0;
}

/* Whether it would overtake a batch whose outcome was said to be unknown. */
static bool
awaits_sibling(
    const struct write_client *client, const struct write_batch *first)
{
	const struct write_batch *other = client->sibling != NULL
	    ? TAILQ_FIRST(&client->sibling->queue)
	    : NULL;

	return other != NULL && other->is_reported && !first->is_reported;
}

/* Resends the part that was split off a batch, before all other writes. */
static void
send_again(struct write_client *client, struct write_batch *rest)
{
	rest->is_closed = true;
	TAILQ_INSERT_HEAD(&client->queue, rest, link);
	bytes_move(client, rest->size_bytes, 0);
}

/* The owners from number `first` on get the next batch. */
static void
split_first(struct write_client *client, size_t first)
{
	struct write_batch *batch = TAILQ_FIRST(&client->queue);
	struct write_batch *rest;

	if (first == batch->token_count)
		return;
	batch_remove(client, batch);
	rest = batch_new(client);
	write_batch_split(batch, first, rest);
	write_batch_encode(batch);
	send_again(client, rest);
	send_again(client, batch);
}

static void batch_drop(struct write_client *client, struct write_batch *batch,
    enum write_outcome outcome, enum status status, const char *reason);

/* Sends a batch without an owner before all others. */
static void
send_first(struct write_client *client, struct write_batch *batch)
{
	write_batch_take(batch, NULL);
	batch->tokens[0].is_exempt = true;
	batch->is_reported = true;
	send_again(client, batch);
}

/* Returns false if the batch is no longer the first one. */
static __attribute__((noinline)) bool
screen_fenced(struct write_client *client, struct write_batch *batch)
{
	struct write_batch *prelude = batch_new(client);
	bool has_room = write_batch_screen(batch, client->options.screen,
	    client->options.context, &prelude->builder);
	bool needs_prelude = prelude->builder.end.group_count > 0;

	batch->is_closed = true;
	if (has_room && needs_prelude && batch->prelude_count < PRELUDES_MAX) {
		batch->prelude_count++;
		send_first(client, prelude);
		return false;
	}
	batch_free(client, prelude);
	if (has_room && !needs_prelude)
		return true;
	batch_drop(client, batch, WRITE_NOT_APPLIED, STATUS_BUSY,
	    has_room ? "the deadlines of imported keys are not restored yet"
		     : "too many writes are refused because of a migration");
	return false;
}

/* Returns the batch of which this one is a prelude, or NULL. */
static struct write_batch *
batch_behind_prelude(const struct write_batch *batch)
{
	struct write_batch *next = TAILQ_NEXT(batch, link);

	return next != NULL && next->prelude_count > 0 ? next : NULL;
}

/* Returns false if the batch is no longer the first one. */
static bool
screen(struct write_client *client, struct write_batch *batch)
{
	/* A batch that may be in the log is repeated as it was. */
	if (client->options.screen == NULL || batch->is_in_doubt)
		return true;
	batch->refusal = NULL;
	return LIKELY(!client->options.screen->begin(client->options.context,
		   batch->stamp != 0, &batch->stamp)) ||
	    screen_fenced(client, batch);
}

static void
work_run(void *context)
{
	struct write_client *client = context;
	struct write_batch *first = TAILQ_FIRST(&client->queue);

	if (client->state != CLIENT_IDLE)
		return;
	if (!client->is_registered) {
		registration_send(client);
		return;
	}
	if (first == NULL || awaits_sibling(client, first) ||
	    gathers_more(client, first))
		return;
	if (first->token_count > 1 && !first->is_in_doubt &&
	    !first->is_reported && client->options.is_short != NULL &&
	    client->options.is_short(client->options.context))
		split_first(client, write_batch_first_other(first));
	if (screen(client, first))
		batch_send(client, first);
	else
		loop_defer(client->loop, &client->work);
}

static void
on_ready(void *context, uint64_t incarnation)
{
	struct write_client *client = context;

	/* The first connection is no news, and would follow the banner. */
	log_event(client->has_lost_sink ? LOG_INFO : LOG_DEBUG, "sink_found",
	    "away_ms=%" PRIu64 " waiting_bytes=%zu incarnation=%016" PRIx64,
	    loop_now_ms(client->loop) - client->away_since_ms,
	    client->waiting_bytes, incarnation);
	loop_timer_stop(client->absence);
	client_move(client, CLIENT_IDLE);
	loop_defer(client->loop, &client->work);
}

static void
on_absence_overdue(void *context)
{
	const struct write_client *client = context;

	log_event(LOG_WARN, "sink_lost",
	    "waiting_bytes=%zu text=\"the store is still down, so writes "
	    "fail\"",
	    client->waiting_bytes);
}

/* Only the supervisor knows whether the sink has crashed, and logs that. */
static void
on_lost(void *context)
{
	struct write_client *client = context;

	log_event(
	    LOG_INFO, "sink_lost", "waiting_bytes=%zu", client->waiting_bytes);
	loop_timer_start(client->absence, client->options.wait_ms);
	loop_timer_stop(client->hold);
	client->away_since_ms = loop_now_ms(client->loop);
	client->has_lost_sink = true;
	client_move(client, CLIENT_AWAY);
}

/* The same result for all groups of a batch that have none yet. */
static void
batch_report(struct write_client *client, struct write_batch *batch,
    const struct write_result *result)
{
	static const struct write_result in_part = {.outcome = WRITE_UNKNOWN,
	    .status = STATUS_UNKNOWN,
	    .reason = "its first commands were applied"};

	if (batch->is_reported)
		return;
	/* A batch whose outcome is unknown may be screened again. */
	if (client->options.screen != NULL)
		write_batch_note_exemptions(batch, client->options.screen);
	/* The callbacks may submit, but not into this one. */
	batch->is_closed = true;
	batch->is_reported = true;
	for (size_t i = 0; i < batch->token_count; i++)
		client->options.on_result(client->options.context,
		    batch->tokens[i].owner,
		    i == 0 && batch->begun != NULL ? &in_part : result);
}

static void
batch_drop(struct write_client *client, struct write_batch *batch,
    enum write_outcome outcome, enum status status, const char *reason)
{
	struct write_result result = {
	    .outcome = outcome, .status = status, .reason = reason};

	batch_remove(client, batch);
	batch_report(client, batch, &result);
	batch_free(client, batch);
}

static void
overdue_report(struct write_client *client, struct write_batch *batch)
{
	struct write_result unknown = {.outcome = WRITE_UNKNOWN,
	    .status = STATUS_UNKNOWN,
	    .reason = "the store did not answer in time"};

	/*
	 * It stays in the queue until it is answered: what comes later must
	 * not be applied before it.
	 */
	if (batch->is_in_doubt || batch->begun != NULL)
		batch_report(client, batch, &unknown);
	else if (client->state == CLIENT_AWAY)
		batch_drop(client, batch, WRITE_NOT_APPLIED, STATUS_UNAVAILABLE,
		    "the store did not come back in time");
	else if (client->refusal.code != STATUS_OK)
		batch_drop(client, batch, WRITE_NOT_APPLIED,
		    client->refusal.code, client->refusal.text);
	else
		batch_drop(client, batch, WRITE_NOT_APPLIED, STATUS_TIMEOUT,
		    "the store is too slow");
}

static void
on_deadline(void *context)
{
	struct write_client *client = context;
	uint64_t now_ms = loop_now_ms(client->loop);
	struct write_batch *batch = TAILQ_FIRST(&client->queue);

	while (batch != NULL) {
		struct write_batch *next = TAILQ_NEXT(batch, link);

		if (!batch->is_reported) {
			if (batch->deadline_ms > now_ms)
				break;
			overdue_report(client, batch);
		}
		batch = next;
	}
	if (batch != NULL)
		loop_timer_start(client->deadline, batch->deadline_ms - now_ms);
	else if (client_owes_results(client))
		/* Submitted by the callbacks just now. */
		loop_timer_start(client->deadline, client->options.wait_ms);
	room_tell(client);
}

static void
hold(struct write_client *client, enum status status, struct slice reason)
{
	error_set(&client->refusal, status, "%.*s", (int)reason.size,
	    (const char *)reason.data);
	client_move(client, CLIENT_HOLDING);
	loop_timer_start(client->hold, HOLD_MS);
}

static void
on_hold_over(void *context)
{
	struct write_client *client = context;

	client_move(client, CLIENT_IDLE);
	loop_defer(client->loop, &client->work);
}

/*
 * Nothing is written while the disk is full, so fail all writes instead of
 * letting them wait. Batches that await a registration were never sent.
 */
static void
drop_all(struct write_client *client, enum status status, struct slice payload)
{
	const struct write_batch *last =
	    TAILQ_LAST(&client->queue, write_queue);
	bool is_done = last == NULL;
	char reason[ERROR_TEXT_BYTES_MAX];

	snprintf(reason, sizeof(reason), "%.*s", (int)payload.size,
	    (const char *)payload.data);
	/* Not what is submitted meanwhile. */
	while (!is_done) {
		struct write_batch *batch = TAILQ_FIRST(&client->queue);

		is_done = batch == last;
		batch_drop(client, batch, WRITE_NOT_APPLIED, status, reason);
	}
}

static void
on_registration_reply(
    struct write_client *client, enum status status, struct slice payload)
{
	if (status == STATUS_NO_SPACE)
		drop_all(client, status, payload);
	if (status == STATUS_NOT_LEADER)
		drop_all(client, STATUS_UNAVAILABLE, payload);
	/* It says that there is doubt: of this, and not of what waits. */
	if (status == STATUS_TIMEOUT)
		payload = slice_of_string("the store does not answer in time");
	if (status != STATUS_OK) {
		hold(client, status, payload);
		return;
	}
	client->is_registered = true;
	client_move(client, CLIENT_IDLE);
	loop_defer(client->loop, &client->work);
}

/*
 * The store keeps a reply for retries until the writer's next batch, in memory
 * and in every recovery point. So a batch that changes nothing follows a reply
 * of over 16 MiB at once.
 */
static void
acknowledge_reply(struct write_client *client)
{
	/* A full disk accepts it. */
	const struct command nothing = {.op = COMMAND_DELETE,
	    .flags = COMMAND_IF_ABSENT,
	    .key = slice_of_string("-")};
	struct write_batch *batch = batch_new(client);

	CHECK(batch_builder_add(&batch->builder, &nothing));
	batch_builder_end_group(&batch->builder);
	send_first(client, batch);
}

static void on_refused(
    struct write_client *client, struct write_batch *batch, enum status status);

static void
on_answered(struct write_client *client, struct write_batch *batch,
    struct slice payload)
{
	struct write_batch *rest;
	struct reply reply;
	struct error err;
	enum status status = reply_decode(payload, &reply, &err);

	/* The leader has logged a substitute, so the batch is checked again. */
	if (status == STATUS_OK && batch->stamp != 0 &&
	    reply.number == batch->number &&
	    reply.group_count == fence_substitute_groups(batch->group_count)) {
		client->next_number++;
		on_refused(client, batch, STATUS_BUSY);
		return;
	}
	if (status == STATUS_OK &&
	    (reply.number != batch->number ||
		reply.group_count != batch->group_count ||
		reply.answered_count == 0))
		status = error_set(&err, STATUS_INVALID,
		    "reply to batch %" PRIu64 " of %u groups, not to %" PRIu64
		    " of %zu",
		    reply.number, reply.group_count, batch->number,
		    batch->group_count);
	client->next_number++;
	if (status != STATUS_OK) {
		log_event(
		    LOG_ERROR, "sink_reply_refused", "reason=\"%s\"", err.text);
		batch_drop(client, batch, WRITE_UNKNOWN, STATUS_UNKNOWN,
		    "the store sent a malformed reply");
		return;
	}
	client->refusal.code = STATUS_OK;
	batch_remove(client, batch);
	/* Groups whose results had no room in the reply were not applied. */
	if (UNLIKELY(reply.answered_count < reply.group_count)) {
		rest = batch_new(client);
		write_batch_split_answered(batch, &reply, rest);
		rest->is_reported = batch->is_reported;
		send_again(client, rest);
	}
	if (!batch->is_reported)
		client->answered_sequence = write_batch_deliver(batch, &reply,
		    client->options.on_result, client->options.context);
	batch_free(client, batch);
	if (UNLIKELY(payload.size > VALUE_BYTES_MAX) &&
	    TAILQ_EMPTY(&client->queue))
		acknowledge_reply(client);
}

/*
 * The sink does not know this writer, or lacks some of its batches: it has lost
 * its state, or has different state. Continue as a new writer.
 */
static void
on_writer_refused(struct write_client *client, struct write_batch *batch,
    enum status status, const char *reason)
{
	log_event(LOG_WARN, "writer_refused", "status=%s reason=\"%s\"",
	    status_name(status), reason);
	writer_renew(client);
	if (status == STATUS_NOT_FOUND && batch->is_resent) {
		batch_drop(client, batch, WRITE_UNKNOWN, STATUS_UNKNOWN,
		    "the store restarted, and has no record of this write");
	} else if (batch->was_renewed) {
		batch_drop(
		    client, batch, WRITE_NOT_APPLIED, STATUS_INVALID, reason);
	} else {
		batch->was_renewed = true;
		batch->is_in_doubt = false;
		batch->number = 0;
	}
}

/*
 * The sink returns BUSY only after checking whether it knows the batch. Other
 * refusals reveal nothing about the outcome of an earlier attempt.
 */
static void
on_refused(
    struct write_client *client, struct write_batch *batch, enum status status)
{
	struct write_batch *behind = batch_behind_prelude(batch);

	if (batch->is_resent && status != STATUS_BUSY)
		return;
	batch->is_in_doubt = false;
	/* The batch's owners have stopped waiting. */
	if (!batch->is_reported || batch->begun != NULL)
		return;
	/* The fences may change, so a prelude is made again, and not resent. */
	if (behind != NULL)
		behind->prelude_count--;
	batch_remove(client, batch);
	batch_free(client, batch);
}

/* The batch was not applied. A prelude's refusal is also that of its batch. */
static void
drop_refused(struct write_client *client, struct write_batch *batch,
    enum status status, const char *reason)
{
	struct write_batch *behind = batch_behind_prelude(batch);

	batch_drop(client, batch, WRITE_NOT_APPLIED, status, reason);
	if (behind != NULL)
		batch_drop(client, behind, WRITE_NOT_APPLIED, status, reason);
}

/*
 * The refused batch was not applied, but it may be accepted without the owners
 * from `first` on. Split it there and resend both parts.
 */
static void
on_refused_in_part(struct write_client *client, struct write_batch *batch,
    size_t first, enum status status, const char *reason)
{
	batch->is_in_doubt = false;
	if (first == batch->token_count || batch->is_reported)
		drop_refused(client, batch, status, reason);
	else
		split_first(client, first);
}

static void
on_batch_reply(
    struct write_client *client, enum status status, struct slice payload)
{
	struct write_batch *batch = TAILQ_FIRST(&client->queue);
	char reason[ERROR_TEXT_BYTES_MAX];

	snprintf(reason, sizeof(reason), "%.*s",
	    status == STATUS_OK ? 0 : (int)payload.size,
	    (const char *)payload.data);
	switch (status) {
	case STATUS_BUSY:
	case STATUS_UNAVAILABLE:
	case STATUS_SHUTDOWN:
		hold(client, status, payload);
		on_refused(client, batch, status);
		return;
	case STATUS_NOT_LEADER: /* and no leader will receive it later */
		client_move(client, CLIENT_IDLE);
		/* The sink's reason does not cover an earlier sending. */
		if (batch->is_resent)
			batch_drop(client, batch, WRITE_UNKNOWN,
			    STATUS_UNAVAILABLE,
			    "a worker restarted, and found no leader or quorum "
			    "in time");
		else
			drop_refused(client, batch, STATUS_UNAVAILABLE, reason);
		break;
	case STATUS_OK:
		client_move(client, CLIENT_IDLE);
		on_answered(client, batch, payload);
		break;
	case STATUS_NO_SPACE:
		client_move(client, CLIENT_IDLE);
		/* Deletes may be taken all the same, if they are alone. */
		on_refused_in_part(client, batch,
		    write_batch_first_other(batch), status, reason);
		break;
	case STATUS_CORRUPT:
	case STATUS_IO:
	case STATUS_VERSION:
		client_move(client, CLIENT_IDLE);
		/* One of the groups is unacceptable: bisect to find it. */
		on_refused_in_part(client, batch, (batch->token_count + 1) / 2,
		    status, reason);
		break;
	case STATUS_NOT_FOUND:
	case STATUS_INVALID:
		client_move(client, CLIENT_IDLE);
		on_writer_refused(client, batch, status, reason);
		break;
	default:
		/* Applied with its results lost (UNKNOWN), or in doubt. */
		client_move(client, CLIENT_IDLE);
		/*
		 * Without a reason: other replies of its log entry left no room
		 * (apply_message.h). The store repeats the reply to a retry.
		 */
		if (status == STATUS_UNKNOWN && payload.size == 0 &&
		    !batch->is_reported)
			break;
		if (status == STATUS_UNKNOWN)
			client->next_number++;
		else
			writer_renew(client);
		batch_drop(
		    client, batch, WRITE_UNKNOWN, STATUS_UNKNOWN, reason);
	}
	loop_defer(client->loop, &client->work);
}

static void
log_if_stalled(struct write_client *client)
{
	const struct write_batch *batch = TAILQ_FIRST(&client->queue);
	uint64_t now_ms = loop_now_ms(client->loop);
	uint64_t duration_ms = batch != NULL ? now_ms - batch->queued_ms : 0;
	uint64_t suppressed;

	if (duration_ms >= STALLED_WRITE_MS &&
	    log_slow_limiter_pass(
		&client->stalls, now_ms, duration_ms, &suppressed))
		log_event(LOG_WARN, "writes_stalled",
		    "duration_ms=%" PRIu64 " suppressed=%" PRIu64
		    " text=\"a batch has waited for the disk, compaction or "
		    "the cluster\"",
		    duration_ms, suppressed);
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct write_client *client = context;
	const struct write_batch *next;
	uint64_t now_ns = clock_monotonic_ns(&clock_system);

	client_note_reply(client, status, now_ns);
	if (client->state == CLIENT_JOINING) {
		on_registration_reply(client, status, payload);
		return;
	}
	metrics_observe(
	    METRIC_GATE_ROUND_SECONDS, 0, 0, now_ns - client->gather.sent_ns);
	log_if_stalled(client);
	on_batch_reply(client, status, payload);
	if (client->sibling != NULL)
		loop_defer(client->loop, &client->sibling->work);
	next = TAILQ_FIRST(&client->queue);
	gather_answered(
	    &client->gather, next != NULL ? next->group_count : 0, now_ns);
	room_tell(client);
}

void
write_client_close(struct write_client *client)
{
	struct write_batch *batch;

	if (client == NULL)
		return;
	if (client->sibling != NULL)
		client->sibling->sibling = NULL;
	write_client_close(client->sibling);
	ipc_client_close(client->ipc);
	while ((batch = TAILQ_FIRST(&client->queue)) != NULL) {
		TAILQ_REMOVE(&client->queue, batch, link);
		write_batch_close(batch);
	}
	write_batch_close(client->spare);
	write_batch_close(client->draft);
	loop_task_cancel(client->loop, &client->work);
	loop_timer_close(client->deadline);
	loop_timer_close(client->hold);
	loop_timer_close(client->absence);
	loop_timer_close(client->gathered);
	mem_free((void *)(uintptr_t)client->options.path);
	mem_free(client);
}
