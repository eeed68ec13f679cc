/*
 * A blocked client is a waiter, with a copy of its command and a place in the
 * queue of each of its keys. While there are waiters, the worker follows the
 * change feed, and also polls in case the feed misses a change. A key that may
 * be ready is noted for waiter_takes.c, which pops its elements. A waiter ends
 * with that reply, at its timeout, or when it is unblocked or disconnects.
 */
#include "frontend/redis/blocking/waiters.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/engine/types/ordered_change.h"
#include "common/handover/state_coder.h"
#include "common/net/stream.h"
#include "common/os/random.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/watch/watch.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/blocking/blocked_watch.h"
#include "frontend/redis/blocking/returns.h"
#include "frontend/redis/blocking/wait_turns.h"
#include "frontend/redis/blocking/waiters_private.h"
#include "frontend/redis/blocking/wakeup_barrier.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/streams/resp_streams.h"
#include "frontend/redis/server/client_memory.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

#define STREAM_ID_TEXT_BYTES 42

/* Interval for checking whether replies have been sent. */
#define SETTLE_MS 100u

/* Memory charged for a blocked command, in addition to its keys. */
#define WAITER_BYTES 2048u

/* Changes handled in one loop iteration, so that other work is not starved. */
#define CHANGES_MAX 512u

/*
 * Keys are polled every POLL_MS until the change feed is live, and then every
 * POLL_LIVE_MS as a safety net.
 */
#define POLL_MS 5u
#define POLL_LIVE_MS 1000u

/* Workers spread their reactions to one change over this time. */
#define SPREAD_NS 4000000u

/* How long the feed stays open after the last client was unblocked. */
#define FOLLOW_MS 60000u

/* Detecting when the keys of blocked clients may have become ready */

static void
hear(struct waiters *waiters, const struct watch_event *event)
{
	uint64_t now_ms = loop_now_ms(waiters->front->loop);
	const struct change *change = &event->change;
	struct wait_key *key;

	if (event->kind != WATCH_CHANGE) {
		wait_table_note_all(&waiters->table);
		return;
	}
	if (change->kind == CHANGE_DELETE_RANGE) {
		wait_table_note_all(&waiters->table);
		return;
	}
	key = wait_table_find(&waiters->table, change->database, change->key);
	/* The loss of a stream ends the wait of its consumers. */
	if (key == NULL ||
	    (!wait_key_has_consumers(key) &&
		(change->kind != CHANGE_PUT ||
		    !value_type_is_collection(change->type))))
		return;
	key->has_news = true;
	wait_table_note(&waiters->table, key);
	waiters->is_claiming |= key->will_leave ||
	    now_ms - key->claimed_ms < WAIT_CLAIM_MS ||
	    key->claimed_ms > TAILQ_FIRST(&key->places)->waiter->since_ms;
}

/*
 * Schedules a check of the changed keys. If other workers may wait for them
 * too, each adds a random delay: the first pops all, and the others need not
 * try.
 */
static void
look_soon(struct waiters *waiters)
{
	const struct front *front = waiters->front;

	if ((front->reads == NULL && front->share == NULL) ||
	    waiters->is_claiming)
		waiters_run_soon(waiters);
	else if (!loop_timer_is_running(waiters->later))
		loop_timer_start_ns(
		    waiters->later, rng_below(&waiters->rng, SPREAD_NS));
	waiters->is_claiming = false;
}

static void
waiters_on_key_ready(void *context)
{
	struct waiters *waiters = context;
	struct watch_event event;
	unsigned i = 0;

	while (i++ < CHANGES_MAX && watcher_next(waiters->watcher, &event))
		hear(waiters, &event);
	if (i > CHANGES_MAX)
		loop_timer_start(waiters->news, 0);
	look_soon(waiters);
}

/* Returns true if the change feed is known to be live. */
static bool
is_live(const struct waiters *waiters)
{
	struct watch_cursor ignored;

	return watcher_place(waiters->watcher, &ignored);
}

static void
waiters_on_poll(void *context)
{
	struct waiters *waiters = context;
	uint64_t now_ms = loop_now_ms(waiters->front->loop);

	if (waiters->waiting == 0 && now_ms - waiters->used_ms > FOLLOW_MS) {
		waiters->front->on_commit = NULL;
		watcher_close(waiters->watcher);
		waiters->watcher = NULL;
		loop_timer_stop(waiters->news);
		return;
	}
	wait_table_note_all(&waiters->table);
	waiters_run_soon(waiters);
	loop_timer_start(
	    waiters->poll, is_live(waiters) ? POLL_LIVE_MS : POLL_MS);
}

/* Starts following the feed when the first client blocks. */
static void
waiters_follow(struct waiters *waiters)
{
	const struct watcher_options options = {
	    .front = waiters->front,
	    .on_event = waiters_on_key_ready,
	    .context = waiters,
	};

	if (waiters->watcher != NULL)
		return;
	waiters->watcher = watcher_create(NULL, &options);
	waiters->front->on_commit = waiters_on_commit;
	waiters->front->follower = waiters;
	loop_timer_start(waiters->poll, POLL_MS);
}

/* Freeing a waiter */

static void
uncharge(struct waiter *waiter)
{
	if (waiter->charged_bytes > 0)
		client_memory_remove(waiter->resp, waiter->charged_bytes);
	waiter->charged_bytes = 0;
}

static void
waiter_free(struct waiter *waiter)
{
	uncharge(waiter);
	loop_timer_close(waiter->timer);
	buffer_deinit(&waiter->reply);
	arena_deinit(&waiter->memory);
	mem_free(waiter);
}

/* Removes the client from all queues, so that it is no longer served. */
static void
leave(struct waiter *waiter)
{
	struct waiters *waiters = waiter->waiters;
	struct session *session = waiter->resp->session;

	waiter_set_undecided(waiter, false);
	if (waiter->is_consumer)
		waiter_groups_leave(waiter);
	for (uint32_t i = 0; i < waiter->place_count; i++) {
		waiter->places[i].key->reader_count -= waiter->reads;
		wait_table_remove(&waiters->table, &waiter->places[i]);
	}
	waiter->place_count = 0;
	if (waiter->destination.key != NULL) {
		wait_table_remove(
		    &waiter->destination.key->groups, &waiter->source);
		wait_table_remove(&waiters->destinations, &waiter->destination);
	}
	if (waiter->is_due)
		TAILQ_REMOVE(&waiters->due, waiter, link);
	waiter->is_due = false;
	loop_timer_stop(waiter->timer);
	reads_release(waiters->front->reads, &waiter->permit);
	session->is_parked = false;
	waiter->resp->waiter = NULL;
	waiters->waiting--;
	waiters->used_ms = loop_now_ms(waiters->front->loop);
	front_count_blocked(waiters->front, -1);
}

/* Replies */

/* Undoes the client's BLMOVE. */
static void
move_back(const struct waiter *waiter)
{
	const struct command *take = &waiter->commands[0];
	const struct command *put = &waiter->commands[1];
	struct returned_move move = {.database = take->database,
	    .from = put->key,
	    .to = take->key,
	    .sequence = waiter->moved};
	struct ordered_change change;

	CHECK(ordered_open(take->value, &change));
	move.to_end = (change.flags & TAKE_LAST) != 0;
	CHECK(ordered_open(put->value, &change));
	move.from_end = (change.flags & LIST_RIGHT) != 0;
	returns_move(waiter->waiters->returns, &move);
}

/* Undoes the pop of a client that disconnected before any reply was sent. */
static void
put_back(const struct waiter *waiter)
{
	const struct command *command = &waiter->commands[0];
	struct ordered_change change;

	if (waiter->moved != 0) {
		move_back(waiter);
		return;
	}
	CHECK(ordered_open(command->value, &change));
	returns_add(waiter->waiters->returns, command->database,
	    waiter->taken_from, waiter->taken, (change.flags & TAKE_LAST) != 0);
}

/*
 * Returns true if the client can still receive its reply. A client that has
 * half-closed its connection gets an immediate reply, but not one after
 * blocking.
 */
static bool
is_there(const struct waiter *waiter)
{
	struct stream *stream = waiter->resp->session->stream;

	if (stream == NULL || !waiter->has_waited ||
	    !stream_peer_has_ended(stream))
		return stream != NULL;
	stream_close(stream);
	return false;
}

/* Keeps the popped elements until part of the reply has been sent. */
static void
note_place(struct waiter *waiter)
{
	const struct stream *stream = waiter->resp->session->stream;
	struct waiters *waiters = waiter->waiters;

	waiter->reply_place = stream_output_end(stream);
	waiter->state = WAITER_ANSWERED;
	TAILQ_INSERT_TAIL(&waiters->answered, waiter, link);
	if (!loop_timer_is_running(waiters->settle))
		loop_timer_start(waiters->settle, 0);
}

void
waiters_write_reply(struct buffer *reply, struct buffer *out)
{
	/* A worker may have no room for a second copy of a large reply. */
	if (buffer_size(reply) > LARGE_REPLY_BYTES && buffer_size(out) == 0) {
		buffer_deinit(out);
		*out = *reply;
		*reply = (struct buffer){0};
	} else {
		buffer_append_slice(out, buffer_slice(reply));
	}
}

void
waiters_exclude_idle_time(struct session *session, uint64_t begun_ns)
{
	pending_writes_restart(&session->writes, begun_ns);
	if (session->delayed_ns != 0)
		session->delayed_ns = begun_ns;
	if (session->held_ns != 0)
		session->held_ns = begun_ns;
}

/*
 * The time for which a client waited for elements is not latency: neither of
 * its command, nor of the requests that it pipelined after that command. A pop
 * that ends the wait counts from its start.
 */
static void
exclude_idle_time(const struct waiter *waiter)
{
	struct session *session = waiter->resp->session;
	uint64_t begun_ns = waiter->has_waited && session->is_parked
	    ? loop_now_ns(session->front->loop)
	    : waiter->begun_ns;

	if (waiter->has_waited)
		waiters_exclude_idle_time(session, begun_ns);
	else
		pending_writes_restart(&session->writes, begun_ns);
}

/* Sends the reply and unblocks the client. This call may free the session. */
void
waiter_answer(struct waiter *waiter)
{
	static const struct write_result judged = {.outcome = WRITE_EVALUATED};
	bool has_taken = waiter->taken.count > 0 || waiter->moved != 0;
	struct resp *resp = waiter->resp;
	struct session *session = resp->session;

	exclude_idle_time(waiter);
	leave(waiter);
	if (has_taken && !is_there(waiter))
		put_back(waiter);
	else if (has_taken && !waiter->borrows_taken)
		note_place(waiter);
	if (waiter->state != WAITER_ANSWERED)
		uncharge(waiter);
	resp->waited = &waiter->reply;
	session_fill_reply(session, waiter->reply_number, &judged);
	if (waiter->state != WAITER_ANSWERED)
		waiter_free(waiter);
}

/* Unblocks the client without elements: a null, or the CLIENT UNBLOCK error. */
void
waiter_answer_nothing(struct waiter *waiter)
{
	if (waiter->reply_bytes > 0)
		session_replies_release(waiter->resp->session);
	if (waiter->end == WAITER_UNBLOCKED)
		resp_write_error(&waiter->reply, WAITERS_UNBLOCKED_TEXT);
	else if (waiter->end != WAITER_DENIED)
		resp_write_null_array(
		    &waiter->reply, waiter->pending.is_resp3 ? 3 : 2);
	waiter_answer(waiter);
}

void
waiters_fail_key(const struct wait_key *key, const struct error *err)
{
	const struct blocked_key_link *place;

	TAILQ_FOREACH(place, &key->places, link) {
		struct waiter *waiter = place->waiter;

		if (waiter->state != WAITER_WAITS || waiter->is_early ||
		    waiter->end != WAITER_STAYS)
			continue;
		resp_read_fail(err, &waiter->reply);
		waiter->end = WAITER_DENIED;
		waiter_note(waiter);
	}
}

bool
waiter_is_authorized(struct waiter *waiter)
{
	struct resp_call *call = &waiter->call;

	if (waiter->end == WAITER_DENIED)
		return false;
	call->out = &waiter->reply;
	if (LIKELY(!identity_is_limited(call->identity)) ||
	    resp_access_allows(call))
		return true;
	waiter->end = WAITER_DENIED;
	waiter_note(waiter);
	return false;
}

/*
 * Frees the undo state of replies that are partly sent: the client may have
 * received all of such a reply.
 */
static void
settle(void *context)
{
	struct waiters *waiters = context;
	struct waiter *waiter = TAILQ_FIRST(&waiters->answered);

	while (waiter != NULL) {
		struct waiter *next = TAILQ_NEXT(waiter, link);
		const struct stream *stream = waiter->resp->session->stream;

		if (stream_sent_bytes(stream) > waiter->reply_place) {
			TAILQ_REMOVE(&waiters->answered, waiter, link);
			waiter_free(waiter);
		}
		waiter = next;
	}
	if (!TAILQ_EMPTY(&waiters->answered))
		loop_timer_start(waiters->settle, SETTLE_MS);
}

/* Blocking and unblocking */

static void
on_timeout(void *context)
{
	struct waiter *waiter = context;

	if (waiter->end != WAITER_DENIED)
		waiter->end = WAITER_TIMED_OUT;
	if (waiter->state == WAITER_WAITS)
		waiter_answer_nothing(waiter);
}

static void
on_permit(struct read_permit *permit)
{
	waiter_note((
	    struct waiter *)((char *)permit - offsetof(struct waiter, permit)));
}

/* Copies the group, and registers the client on the keys that it pops from. */
static void
copy_group(struct waiter *waiter, const struct batch_builder *batch,
    const struct batch_mark *mark)
{
	uint32_t count = batch->end.command_count - mark->command_count;
	struct batch_cursor cursor = batch_builder_since(batch, mark);
	struct ordered_change change;
	struct command command;
	bool is_end;

	waiter->commands =
	    arena_new(&waiter->memory, count * sizeof(*waiter->commands));
	waiter->places =
	    arena_new(&waiter->memory, count * sizeof(*waiter->places));
	while (batch_cursor_next(&cursor, &command, &is_end)) {
		command.key = arena_dup(&waiter->memory, command.key);
		command.value = arena_dup(&waiter->memory, command.value);
		waiter->commands[waiter->command_count++] = command;
		CHECK(ordered_open(command.value, &change));
		waiter->is_consumer =
		    group_change_open(&change, &waiter->delivery);
		if (waiter->is_consumer &&
		    (change.op != ORDERED_DELIVER ||
			(waiter->delivery.options & GROUP_CHECK_ONLY) != 0))
			continue;
		if (!waiter->is_consumer && change.op != ORDERED_TAKE) {
			wait_table_add(&waiter->waiters->destinations,
			    &waiter->destination, waiter, command.database,
			    command.key);
			wait_table_add(&waiter->destination.key->groups,
			    &waiter->source, waiter, 0,
			    waiter->commands[0].key);
			continue;
		}
		waiter->type = change.type;
		waiter->count = (uint64_t)change.first;
		wait_table_add(&waiter->waiters->table,
		    &waiter->places[waiter->place_count++], waiter,
		    command.database, command.key);
	}
	if (waiter->is_consumer)
		waiter_groups_enter(waiter);
}

/* A command that the previous worker has blocked keeps its deadline. */
static void
start_waiting(struct waiter *waiter, uint64_t timeout_ms)
{
	const struct resp *resp = waiter->resp;
	struct loop *loop = waiter->waiters->front->loop;
	uint64_t now_ms = loop_now_ms(loop);

	waiter->has_waited = session_is_replaying(resp->session);
	waiter->since_ms = waiter->has_waited ? resp->blocked_ms : now_ms;
	waiter->order = ++waiter->waiters->last_order;
	waiter->begun_ns = loop_now_ns(loop);
	waiter->timer = loop_timer_create(loop, on_timeout, waiter);
	if (timeout_ms == 0)
		return;
	waiter->timeout_ms =
	    u64_max(1, u64_excess(timeout_ms, now_ms - waiter->since_ms));
	loop_timer_start(waiter->timer, waiter->timeout_ms);
}

/*
 * Creates a blocked client without keys. If the keys would need too much
 * memory, writes the error and returns NULL.
 */
static struct waiter *
waiter_create(struct resp_call *call, uint64_t timeout_ms)
{
	struct resp *resp = resp_of(call);
	struct waiters *waiters = resp->tcp->waiters;
	size_t bytes = WAITER_BYTES;
	struct waiter *waiter;

	for (uint32_t i = 1; i < call->count; i++)
		bytes += client_memory_of_name(call->arguments[i].size);
	if (!client_memory_admit(call, bytes))
		return NULL;
	client_memory_add(resp, bytes);
	/* The wait may be endless, and other large requests need the quota. */
	session_unclaim(resp->session);
	waiter = mem_new(sizeof(*waiter));
	waiter->charged_bytes = bytes;
	waiter->write.on_result = waiter_on_result;
	waiter->waiters = waiters;
	waiter->resp = resp;
	waiter->reply_number = session_next_reply(resp->session);
	start_waiting(waiter, timeout_ms);
	waiters_follow(waiters);
	waiter_note(waiter);
	resp->waiter = waiter;
	resp->session->is_parked = true;
	waiters->waiting++;
	front_count_blocked(waiters->front, 1);
	return waiter;
}

/* Keeps the command beyond its request. Returns the copied arguments. */
static struct slice *
copy_call(struct waiter *waiter, const struct resp_call *call)
{
	struct slice *arguments =
	    arena_new(&waiter->memory, call->count * sizeof(*arguments));

	for (uint32_t i = 0; i < call->count; i++)
		arguments[i] = arena_dup(&waiter->memory, call->arguments[i]);
	waiter->call = *call;
	waiter->call.arguments = arguments;
	return arguments;
}

enum answer
waiters_enter(
    struct resp_call *call, const struct batch_mark *mark, uint64_t timeout_ms)
{
	struct waiter *waiter = waiter_create(call, timeout_ms);

	if (waiter == NULL) {
		batch_builder_rewind(call->batch, mark);
		return ANSWER_REPLIED;
	}
	waiter->pending = *call->pending;
	waiter->permit.on_settled = on_permit;
	if (timeout_ms > 0 && waiter->timeout_ms < FIRST_LOOK_MS)
		loop_timer_start(waiter->timer, FIRST_LOOK_MS);
	copy_group(waiter, call->batch, mark);
	(void)copy_call(waiter, call);
	if (waiter->destination.key != NULL)
		wakeup_barrier_arm(waiter->resp);
	batch_builder_rewind(call->batch, mark);
	*call->pending = (struct resp_pending){.form = PENDING_WAITED};
	return ANSWER_SUBMITTED;
}

/* Copies the arguments, with $ replaced by the ID that it has now. */
static void
copy_read(struct waiter *waiter, const struct resp_call *call,
    const struct resp_stream_read *read, const struct resp_stream_entries *news)
{
	struct slice *arguments = copy_call(waiter, call);
	uint32_t ids = read->first + read->streams;
	char id[STREAM_ID_TEXT_BYTES];

	waiter->places =
	    arena_new(&waiter->memory, read->streams * sizeof(*waiter->places));
	for (uint32_t i = 0; i < read->streams; i++) {
		if (news != NULL) {
			snprintf(id, sizeof(id), "%" PRIu64 "-%" PRIu64,
			    news[i].behind.ms, news[i].behind.number);
			arguments[ids + i] =
			    arena_dup(&waiter->memory, slice_of_string(id));
		}
		wait_table_add(&waiter->waiters->table,
		    &waiter->places[waiter->place_count++], waiter,
		    call->database, arguments[read->first + i]);
		waiter->places[i].key->reader_count++;
	}
}

enum answer
waiters_enter_read(struct resp_call *call, const struct resp_stream_read *read,
    const struct resp_stream_entries *news)
{
	struct waiter *waiter = waiter_create(call, (uint64_t)read->block_ms);

	if (waiter == NULL)
		return ANSWER_REPLIED;
	waiter->pending.is_resp3 = call->session->is_resp3;
	waiter->reads = true;
	copy_read(waiter, call, read, news);
	tcp_task_deinit(call->task);
	*call->pending = (struct resp_pending){.form = PENDING_WAITED};
	return ANSWER_SUBMITTED;
}

bool
waiters_unblock(struct resp *resp, bool is_error)
{
	struct waiter *waiter = resp->waiter;

	if (resp->blocked_watch != NULL) {
		blocked_watch_unblock(resp->blocked_watch, is_error);
		return true;
	}
	if (waiter == NULL || waiter->end != WAITER_STAYS)
		return false;
	waiter->end = is_error ? WAITER_UNBLOCKED : WAITER_TIMED_OUT;
	if (waiter->state == WAITER_WAITS)
		waiter_answer_nothing(waiter);
	return true;
}

/* Undoes the client's pops whose replies were never sent. */
static void
take_back(struct waiters *waiters, const struct resp *resp, uint64_t sent_bytes)
{
	struct waiter *waiter = TAILQ_FIRST(&waiters->answered);

	while (waiter != NULL) {
		struct waiter *next = TAILQ_NEXT(waiter, link);

		if (waiter->resp == resp) {
			TAILQ_REMOVE(&waiters->answered, waiter, link);
			if (sent_bytes <= waiter->reply_place)
				put_back(waiter);
			waiter_free(waiter);
		}
		waiter = next;
	}
}

void
waiters_on_gone(struct session *session, uint64_t sent_bytes)
{
	struct resp *resp = session->protocol_state;
	struct waiters *waiters = resp->tcp->waiters;
	struct waiter *waiter = resp->waiter;

	take_back(waiters, resp, sent_bytes);
	if (resp->blocked_watch != NULL)
		blocked_watch_unblock(resp->blocked_watch, true);
	if (waiter == NULL)
		return;
	waiter->end = WAITER_GONE;
	if (waiter->state == WAITER_WAITS)
		waiter_note(waiter);
}

bool
waiters_on_message(struct waiters *waiters, const struct message *message)
{
	return wait_turns_on_message(waiters->turns, message);
}

void
waiters_forget(struct resp *resp)
{
	struct waiter *waiter = resp->waiter;

	wakeup_barrier_forget(resp);
	blocked_watch_close(resp->blocked_watch);
	if (waiter == NULL)
		return;
	leave(waiter);
	waiter_free(waiter);
}

/* The disk has read what the store needs. */
static void
on_read(struct cold_wait *wait)
{
	waiters_run_soon(
	    (struct waiters *)((char *)wait - offsetof(struct waiters, cold)));
}

struct waiters *
waiters_create(struct front *front)
{
	struct waiters *waiters = mem_new(sizeof(*waiters));

	waiters->front = front;
	waiters->keys.view = front->reader;
	waiters->cold.on_read = on_read;
	wait_table_init(&waiters->table);
	wait_table_init(&waiters->destinations);
	TAILQ_INIT(&waiters->held);
	TAILQ_INIT(&waiters->due);
	TAILQ_INIT(&waiters->unsent);
	TAILQ_INIT(&waiters->undecided);
	TAILQ_INIT(&waiters->answered);
	waiters->returns = returns_create(front);
	waiters->turns = wait_turns_create(front);
	random_fill(&waiters->rng, sizeof(waiters->rng));
	waiters->later = loop_timer_create(front->loop, waiters_run, waiters);
	waiters->task =
	    (struct loop_task){.run = waiters_run, .context = waiters};
	waiters->poll =
	    loop_timer_create(front->loop, waiters_on_poll, waiters);
	waiters->retry = loop_timer_create(front->loop, waiters_run, waiters);
	waiters->settle = loop_timer_create(front->loop, settle, waiters);
	waiters->news =
	    loop_timer_create(front->loop, waiters_on_key_ready, waiters);
	return waiters;
}

void
waiters_close(struct waiters *waiters)
{
	if (waiters == NULL)
		return;
	CHECK(waiters->waiting == 0 && TAILQ_EMPTY(&waiters->answered));
	loop_task_cancel(waiters->front->loop, &waiters->task);
	watcher_close(waiters->watcher);
	cold_reads_release(&waiters->cold);
	returns_close(waiters->returns);
	wait_turns_close(waiters->turns);
	loop_timer_close(waiters->later);
	loop_timer_close(waiters->poll);
	loop_timer_close(waiters->retry);
	loop_timer_close(waiters->settle);
	loop_timer_close(waiters->news);
	key_reader_deinit(&waiters->keys);
	wait_table_deinit(&waiters->table);
	wait_table_deinit(&waiters->destinations);
	mem_free(waiters);
}

/* Passing a blocked command to the successor, which runs it again */

void
waiters_report(const struct resp *resp, struct session_progress *out)
{
	const struct waiter *waiter = resp->waiter;

	/* A command from the previous handover has to block here first. */
	if (session_is_replaying(resp->session))
		out->is_in_request = out->is_blocked = true;
	if (resp->blocked_watch != NULL) {
		out->is_blocked = true;
		out->is_parked = blocked_watch_is_parked(resp->blocked_watch);
	}
	if (waiter == NULL)
		return;
	out->is_blocked = true;
	out->is_parked = waiter->has_waited && waiter->state == WAITER_WAITS &&
	    waiter->end == WAITER_STAYS;
	out->blocked_order = waiter->order;
}

/* The arguments of an XREAD have the ID that its $ stood for. */
static void
write_request(const struct resp_call *call, struct buffer *out)
{
	resp_write_array(out, call->count);
	for (uint32_t i = 0; i < call->count; i++)
		resp_write_bulk(out, call->arguments[i]);
}

static bool
is_reply_muted(const struct session *session)
{
	const struct pending_writes *writes = &session->writes;
	struct resp_pending pending;

	memcpy(&pending, writes->items[writes->first].note, sizeof(pending));
	return pending.is_muted;
}

void
waiters_code(struct resp *resp, struct state_coder *coder)
{
	const struct waiter *waiter = resp->waiter;
	struct buffer text = {0};
	struct slice request;
	uint64_t since_ms = 0;
	bool is_muted;

	if (!state_flag(coder, resp_is_blocked(resp)))
		return;
	if (waiter != NULL) {
		write_request(&waiter->call, &text);
		since_ms = waiter->since_ms;
	} else if (resp->blocked_watch != NULL) {
		since_ms =
		    blocked_watch_write_request(resp->blocked_watch, &text);
	}
	request = state_bytes(coder, buffer_slice(&text), SIZE_MAX);
	resp->blocked_ms = state_past(coder, since_ms);
	is_muted = state_flag(
	    coder, resp_is_blocked(resp) && is_reply_muted(resp->session));
	buffer_deinit(&text);
	if (!state_require(coder, resp->client.transaction == NULL))
		return;
	session_replay(resp->session, request);
	/* The command has already used up a CLIENT REPLY SKIP. */
	if (is_muted && resp->client.muting == RESP_SPEAKS)
		resp->client.muting = RESP_SKIPS;
}
