/*
 * Pops elements for blocked clients. serve() counts the elements of a key that
 * may be ready, less those of the pops in flight, and sends the writes of that
 * many clients from the front of its queue. The result of a pop either answers
 * its client, or leaves it waiting because another pop came first.
 */
#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/reply.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/net/stream.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/session/commits.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/session/trace.h"
#include "frontend/core/session/write_fence.h"
#include "frontend/core/session/write_quota.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/blocking/pop_size.h"
#include "frontend/redis/blocking/waiter_claims.h"
#include "frontend/redis/blocking/waiters_private.h"
#include "frontend/redis/blocking/wakeup_barrier.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/streams/delivery_budget.h"
#include "frontend/redis/commands/streams/resp_streams.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"
#include "frontend/write_client/write_submit.h"

/*
 * Delay before retrying a pop that cannot be sent or applied now. No event
 * announces a new leader, or free memory or space, so this polls. The number is
 * not measured: it is short beside an election, and does not spin.
 */
#define RETRY_MS 20u

/*
 * Pushes served per commit; the change feed reports any further ones. Pops can
 * be appended only after the walk over the batch, so the pushes are first noted
 * on the stack. The number only bounds that array.
 */
#define PUSHED_MAX 64u

/* A client may stay blocked for hours, so it keeps at most a page. */
#define REPLY_KEPT_BYTES 4096u

enum judgement {
	TAKES_SOME,
	TAKES_NOTHING,
	MEETS_OTHERS, /* a source key has the wrong type */
	FAILS,
};

/* Queues all keys of the client to be checked. */
static void
waiter_note_keys(struct waiter *waiter)
{
	for (uint32_t i = 0; i < waiter->place_count; i++)
		wait_table_note(&waiter->waiters->table, waiter->places[i].key);
	waiters_run_soon(waiter->waiters);
}

/* Schedules waiters_run() after a pop could not be sent or applied. */
static void
waiters_retry_later(struct waiters *waiters)
{
	if (!loop_timer_is_running(waiters->retry))
		loop_timer_start(waiters->retry, RETRY_MS);
}

/* The current value of a key with blocked clients. */
struct key_contents {
	enum value_type type;
	uint64_t count; /* of elements; 1 for a string */
	uint64_t sequence; /* 0 if the key is absent */
};

static enum status
read_contents(struct waiters *waiters, const struct wait_key *key,
    struct key_contents *out, struct error *err)
{
	const struct tcp_store store = tcp_reader_store(&waiters->keys);
	struct value_view view;
	struct tcp_entry entry;
	bool found;

	*out = (struct key_contents){.type = VALUE_STRING};
	if (store.get(&waiters->keys, key->named.space, key->named.name, &entry,
		&found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	(void)value_view_open(&store, &entry, &view);
	out->type = view.type;
	out->sequence = view.sequence;
	out->count = view.count;
	return STATUS_OK;
}

bool
waiters_key_is_ready(struct waiters *waiters, const struct wait_key *key)
{
	struct key_contents contents;
	struct error ignored;

	/*
	 * A stream stays non-empty, so only a new sequence is news. A pop that
	 * is in flight or postponed must still precede the writer's next
	 * command.
	 */
	return read_contents(waiters, key, &contents, &ignored) == STATUS_OK &&
	    value_type_is_collection(contents.type) &&
	    (contents.sequence != key->served_sequence || key->sent > 0 ||
		key->is_stalled);
}

/* Returns the destination of a BLMOVE if clients are blocked on it, or NULL. */
static struct wait_key *
waiter_find_chained_key(const struct waiter *waiter)
{
	const struct wait_key *destination = waiter->destination.key;

	if (destination == NULL)
		return NULL;
	return wait_table_find(&waiter->waiters->table,
	    destination->named.space, destination->named.name);
}

/*
 * Returns true if one of the client's keys has the wrong type or is unreadable.
 */
static bool
is_other(const struct waiter *waiter, uint32_t index)
{
	struct key_contents contents;
	struct error ignored;

	return read_contents(waiter->waiters, waiter->places[index].key,
		   &contents, &ignored) != STATUS_OK ||
	    (contents.count > 0 && contents.type != waiter->type);
}

/*
 * Returns false if the batch has no room for the group. The pop from `aimed` is
 * never left out: a write that the reader does not show yet may give that key
 * the right type. So the group is never empty, and BLMOVE never lacks its pop.
 */
static bool
add_group(struct batch_builder *batch, const void *source)
{
	const struct blocked_key_link *aimed = source;
	const struct waiter *waiter = aimed->waiter;

	for (uint32_t i = 0; i < waiter->command_count; i++)
		if (!(waiter->may_have_wrong_type && i < waiter->place_count &&
			&waiter->places[i] != aimed && is_other(waiter, i)) &&
		    !batch_builder_add(batch, &waiter->commands[i]))
			return false;
	return true;
}

/*
 * Returns true if the group can be sent now: see session_is_prepared().
 * Otherwise removes it from the batch, and arranges a retry.
 */
static bool
is_prepared(struct waiter *waiter, struct batch_builder *batch,
    const struct batch_mark *begun)
{
	struct waiters *waiters = waiter->waiters;
	const struct request request = {.batch = batch, .begun = *begun};

	if (session_is_prepared(waiter->resp->session, &request))
		return true;
	/*
	 * Pages that are evicted again and again must not starve the client:
	 * after a few waits, storaged reads them itself.
	 */
	if (!cold_wait_is_on(&waiters->cold) &&
	    !cold_reads_await(
		waiters->front->cold, &waiters->cold, waiters->sent))
		return true;
	batch_builder_rewind(batch, begun);
	return false;
}

/* Releases the memory reserved for a large reply that will not be sent. */
static void
waiter_release_reply(struct waiter *waiter)
{
	if (waiter->reply_bytes > 0)
		session_replies_release(waiter->resp->session);
	waiter->reply_bytes = 0;
}

/*
 * Large replies take turns for memory: one entry may wake thousands of clients.
 * Returns false if this one has to wait; its keys are then looked at again.
 */
static bool
reserve_reply(struct waiter *waiter, size_t bytes)
{
	if (bytes <= LARGE_REPLY_BYTES) {
		waiter_release_reply(waiter);
		return true;
	}
	waiter->reply_bytes = bytes;
	if (session_reserve_reply(waiter->resp->session, bytes))
		return true;
	buffer_clear(&waiter->reply, REPLY_KEPT_BYTES);
	/* Not waiter_note_keys(), which would spin until memory is free. */
	for (uint32_t i = 0; i < waiter->place_count; i++)
		wait_table_note(&waiter->waiters->table, waiter->places[i].key);
	waiters_retry_later(waiter->waiters);
	return false;
}

bool
waiter_awaits_memory(const struct waiter *waiter, const struct wait_key *key)
{
	return waiter->reply_bytes > 0 && waiter->claimed == key &&
	    !key->has_news && waiter->resp->session->replies.claim.waits;
}

/* Estimates the reply to the client's group, and limits a consumer's. */
static size_t
limit_reply(const struct waiter *waiter, struct batch_builder *batch,
    const struct batch_mark *begun)
{
	struct tcp_shared *tcp = waiter->resp->tcp;
	struct delivery_budget budget = {0};
	struct error ignored;

	if (!waiter->is_consumer)
		return pop_size_estimate(
		    tcp, batch_builder_since(batch, begun));
	if (front_refresh(tcp->front, &ignored) == STATUS_OK)
		delivery_budget_apply_blocking(
		    &budget, &tcp->store, batch, begun);
	return budget.reply_bytes;
}

/* Removes the group from the batch if a size limit holds or refuses it. */
static bool
is_admitted(struct waiter *waiter, const struct write_draft *draft)
{
	struct front *front = waiter->waiters->front;
	enum admission admission = WRITE_ADMITTED;
	struct error err;

	/* The push of a BLMOVE and the records of a delivery add data. */
	if (front->usage.page->has_limits)
		admission = write_quota_admit(front->write_quota,
		    batch_builder_since(draft->batch, &draft->begun),
		    ORIGIN_SCRIPT, &err);
	if (admission == WRITE_ADMITTED)
		return true;
	batch_builder_rewind(draft->batch, &draft->begun);
	waiters_retry_later(waiter->waiters);
	/* Waiting cannot make room in a full database, so reply OOM. */
	if (admission == WRITE_REFUSED && err.code == STATUS_OVER_QUOTA) {
		resp_pending_fail(&err, false, &waiter->reply);
		waiter->end = WAITER_DENIED;
		waiter_note(waiter);
	}
	return false;
}

bool
waiter_send(struct waiter *waiter, struct blocked_key_link *place)
{
	struct waiters *waiters = waiter->waiters;
	struct write_client *client = waiters->front->write_client;
	struct write_draft draft;
	struct error ignored;
	bool awaits_memory;
	bool is_reserved;

	if (!waiter_is_authorized(waiter))
		return false;
	/*
	 * A client that has blocked gets its element after a CLIENT PAUSE, and
	 * in a handover from the successor.
	 */
	if ((waiter->has_waited &&
		(waiters->front->pause != FRONT_PAUSES_NONE ||
		    session_is_frozen(waiter->resp->session))) ||
	    write_submit_draft(client, add_group, place, &draft, &ignored) !=
		STATUS_OK) {
		waiters_retry_later(waiters);
		return false;
	}
	/*
	 * Measuring the reply at each retry would copy a huge entry each time.
	 * commits_must_wait() is true while a script has reserved the key.
	 */
	awaits_memory = waiter_awaits_memory(waiter, place->key);
	waiter->claimed = place->key;
	is_reserved = !awaits_memory &&
	    !commits_must_wait(waiters->front, draft.batch, &draft.begun) &&
	    reserve_reply(
		waiter, limit_reply(waiter, draft.batch, &draft.begun));
	waiter->wants_reply = !is_reserved;
	place->key->has_reservations |= waiter->reply_bytes > 0;
	if (!is_reserved) {
		batch_builder_rewind(draft.batch, &draft.begun);
		waiters_retry_later(waiters);
		return false;
	}
	if (!is_prepared(waiter, draft.batch, &draft.begun) ||
	    !is_admitted(waiter, &draft))
		return false;
	(void)write_client_commit(client, &waiter->write);
	waiters->sent++;
	waiters->chained_count += waiter_find_chained_key(waiter) != NULL;
	waiter->state = WAITER_SENT;
	waiter->aimed = place;
	waiter->begun_ns = loop_now_ns(waiters->front->loop);
	waiter->resp->session->is_parked = false;
	place->key->sent++;
	return true;
}

/*
 * Pops up to `count` elements for the oldest blocked clients. Returns false if
 * some pop cannot be sent now.
 */
static bool
take_for_first(struct wait_key *key, enum value_type type, uint64_t count)
{
	struct blocked_key_link *place;

	/* Nothing is popped from a stream: waiter_groups.c serves consumers. */
	if (!value_type_is_collection(type) || type_layout(type)->has_records)
		return true;
	TAILQ_FOREACH(place, &key->places, link) {
		struct waiter *waiter = place->waiter;

		if (count == 0)
			break;
		/*
		 * A new client must first check its keys for a wrong type, and
		 * one that has timed out or disconnected is also due. BLPOP and
		 * BZPOPMIN may share a key.
		 */
		if (waiter->state != WAITER_WAITS || waiter->is_due ||
		    waiter->is_early || waiter->reads || waiter->is_consumer ||
		    waiter->type != type)
			continue;
		if (!waiter_send(waiter, place))
			return false;
		count -= waiter->count < count ? waiter->count : count;
	}
	return true;
}

/*
 * Wakes the key's XREAD clients, and releases the memory that was reserved for
 * pops of elements that are gone. This visits every client of the key.
 */
static void
visit_clients(struct wait_key *key, enum value_type type, uint64_t count)
{
	const struct blocked_key_link *place;

	key->has_reservations = false;
	TAILQ_FOREACH(place, &key->places, link) {
		struct waiter *waiter = place->waiter;

		/* If the stream is gone, XREAD runs only to free its memory. */
		if (waiter->reads &&
		    (type == resp_value_type(waiter->call.command) ||
			waiter->reply_bytes > 0))
			waiter_note(waiter);
		if (waiter->claimed != key)
			continue;
		/*
		 * Deliveries do not empty a stream. That a consumer did not ask
		 * for memory again shows that its entries are gone.
		 */
		if (waiter->state == WAITER_WAITS &&
		    (count == 0 || type != waiter->type ||
			(waiter->is_consumer && !waiter->wants_reply)))
			waiter_release_reply(waiter);
		waiter->wants_reply = false;
		key->has_reservations |= waiter->reply_bytes > 0;
	}
}

/* Serves the key's blocked clients, with no more pops than it has elements. */
static void
serve(struct waiters *waiters, struct wait_key *key)
{
	struct key_contents contents;
	enum value_type type;
	struct error err;
	uint64_t count;

	if (read_contents(waiters, key, &contents, &err) != STATUS_OK) {
		/* The key's slot has moved, so no push will arrive here. */
		if (err.code == STATUS_MOVED)
			waiters_fail_key(key, &err);
		else
			waiters_retry_later(waiters);
		return;
	}
	type = contents.type;
	count = contents.count;
	/* A client of another worker has waited much longer. */
	if (waiter_claims_defer(waiters, key, NULL, count))
		return;
	key->served_sequence = contents.sequence;
	/* The reader still shows the elements of the pops in flight. */
	count = count > key->sent ? count - key->sent : 0;
	key->is_stalled = !take_for_first(key, type, count) ||
	    !waiter_groups_serve(waiters, key, 0);
	key->has_news = false;
	if (key->is_stalled)
		wait_table_note(&waiters->table, key);
	if (key->reader_count > 0 || key->has_reservations)
		visit_clients(key, type, count);
}

/* Returns the most elements that a command can add, and sets their type. */
static uint64_t
brought(const struct command *command, enum value_type *type)
{
	struct ordered_change change;
	struct element element;
	uint64_t count = 0;

	if (command->op != COMMAND_ELEMENTS ||
	    !ordered_open(command->value, &change) ||
	    (change.op != ORDERED_PUT && change.op != ORDERED_REPLACE))
		return 0;
	*type = change.type;
	while (element_take(&change.elements, change.type, &element))
		count++;
	/* The push of an LMOVE names no element: it takes the popped one. */
	return count > 0 ? count : 1;
}

/* Elements that a command in the open batch adds to a key. */
struct push {
	struct wait_key *key;
	enum value_type type; /* the key may have another type by then */
	uint64_t count;
};

/* Returns false if some blocked clients can be served only after the commit. */
static bool
serve_push(struct waiters *waiters, const struct push *push)
{
	struct wait_key *key = push->key;
	bool is_served = type_layout(push->type)->has_records
	    ? waiter_groups_serve(waiters, key, push->count)
	    : take_for_first(key, push->type,
		  waiter_claims_share(waiters, key, NULL, push->count));

	/* XREAD is a read, and sees the entry only after the commit. */
	return is_served && key->reader_count == 0;
}

void
waiters_on_commit(
    void *context, struct batch_cursor commands, struct session *writer)
{
	struct waiters *waiters = context;
	uint64_t chained_count = waiters->chained_count;
	/* Each group gets a copy, and can reserve its memory only later. */
	bool is_large = commands.end - commands.next > LARGE_REPLY_BYTES;
	struct push pushes[PUSHED_MAX];
	unsigned count = 0;
	bool is_served = true;
	struct command command;
	bool is_end;

	if (waiters->waiting == 0)
		return;
	while (count < PUSHED_MAX &&
	    batch_cursor_next(&commands, &command, &is_end)) {
		struct push *push = &pushes[count];

		push->key = wait_table_find(
		    &waiters->table, command.database, command.key);
		if (push->key == NULL)
			continue;
		push->count = brought(&command, &push->type);
		/*
		 * Some clients are served only after the commit: RENAME and
		 * COPY bring an unknown number of elements, and XGROUP SETID
		 * or DESTROY may end a consumer's wait.
		 */
		if (is_large && wait_key_has_consumers(push->key))
			is_served = false;
		else if (push->count > 0)
			count++;
		else if (command.op == COMMAND_COPY ||
		    (wait_key_has_consumers(push->key) &&
			command.op == COMMAND_ELEMENTS &&
			(int)elements_mutation_op(command.value) ==
			    ORDERED_GROUP))
			is_served = false;
	}
	for (unsigned i = 0; i < count; i++)
		is_served &= serve_push(waiters, &pushes[i]);
	/*
	 * A BLMOVE that was just sent may wake the clients of its destination.
	 * Only a Redis client has a next command that could overtake them.
	 */
	if ((!is_served || count == PUSHED_MAX ||
		waiters->chained_count != chained_count) &&
	    writer != NULL && resp_state(writer) != NULL)
		wakeup_barrier_arm(resp_state(writer));
}

/* Nothing was available, so the client now really blocks. */
static void
waiter_block(struct waiter *waiter)
{
	if (!waiter->has_waited)
		trace_blocked(waiter->resp->session);
	waiter->has_waited = true;
	/*
	 * A client may send BLPOP and close its sending half, and is answered
	 * if an element is there. Once it waits, that close means that it is
	 * gone, and an element popped for it would be lost.
	 */
	stream_end_with_peer(waiter->resp->session->stream);
}

/*
 * The first check of a client's keys. A wrong type before the first non-empty
 * key is an error now. In later checks such a key counts as absent.
 */
static void
look_first(struct waiter *waiter)
{
	bool has_some = false;
	struct error err;

	for (uint32_t i = 0; i < waiter->place_count; i++) {
		struct key_contents contents;

		if (read_contents(waiter->waiters, waiter->places[i].key,
			&contents, &err) != STATUS_OK) {
			if (key_reader_is_unreadable(err.code))
				tally_unreadable_result(
				    &waiter->resp->tcp->front->tally,
				    METRIC_PROTOCOL_RESP);
			resp_read_fail(&err, &waiter->reply);
			waiter_answer(waiter);
			return;
		}
		if (contents.count == 0)
			continue;
		if (contents.type == waiter->type) {
			has_some = true;
		} else if (has_some || waiter->has_waited) {
			waiter->may_have_wrong_type = true;
		} else {
			resp_write_error(&waiter->reply, RESP_ERROR_TYPE);
			waiter_answer(waiter);
			return;
		}
	}
	waiter_note_keys(waiter);
	if (has_some)
		waiter_set_undecided(waiter, true);
	else
		waiter_block(waiter);
}

/* Blocks the new clients whose keys were served, and had no element left. */
static void
block_passed_over(struct waiters *waiters)
{
	struct waiter *waiter = TAILQ_FIRST(&waiters->undecided);
	struct waiter *next;

	for (; waiter != NULL; waiter = next) {
		bool has_due_key = false;

		next = TAILQ_NEXT(waiter, undecided_link);
		for (uint32_t i = 0; i < waiter->place_count; i++)
			has_due_key |= waiter->places[i].key->is_due;
		if (has_due_key && waiter->state == WAITER_WAITS)
			continue;
		waiter_set_undecided(waiter, false);
		if (waiter->state == WAITER_WAITS &&
		    waiter->end == WAITER_STAYS)
			waiter_block(waiter);
	}
}

/*
 * Checks that the reader has all writes acknowledged before the client blocked.
 */
static enum read_verdict
may_look(struct waiter *waiter)
{
	const struct read_wish wish = {
	    .consistency = waiter->resp->client.consistency,
	    .end = 1,
	    .arrived = 1};
	struct front *front = waiter->waiters->front;
	enum read_verdict verdict;
	struct error ignored;

	if (front->reads == NULL)
		return READ_GOES;
	verdict = reads_judge(front->reads, &waiter->permit, &wish, &ignored);
	/* The barrier's index may have been applied since the last refresh. */
	if (verdict == READ_GOES &&
	    view_reader_applied_index(front->reader) < waiter->permit.index &&
	    view_reader_refresh(front->reader, &ignored) != STATUS_OK)
		return READ_FAILS;
	return verdict;
}

/* Answers a client that would wait for elements which it may not take. */
static bool
is_fenced(struct waiter *waiter)
{
	struct error err;

	for (uint32_t i = 0; i < waiter->command_count; i++)
		if (write_fence_check(waiter->waiters->front,
			&waiter->commands[i], &err) != STATUS_OK) {
			resp_pending_fail(&err, false, &waiter->reply);
			waiter_answer(waiter);
			return true;
		}
	return false;
}

/*
 * Handles a newly blocked client. Without a quorum it just waits like the rest.
 */
static void
arrive(struct waiter *waiter)
{
	enum read_verdict verdict = may_look(waiter);

	waiter->is_early = verdict == READ_WAITS;
	if (waiter->is_early || (verdict == READ_GOES && is_fenced(waiter)))
		return;
	/*
	 * A short timeout starts only now, or a lagging follower would answer
	 * nil for an element that was acknowledged.
	 */
	if (waiter->timeout_ms > 0 && waiter->timeout_ms < FIRST_LOOK_MS)
		loop_timer_start(waiter->timer, waiter->timeout_ms);
	if (verdict == READ_GOES && !waiter->is_consumer) {
		look_first(waiter);
		return;
	}
	waiter_note_keys(waiter);
	if (verdict != READ_GOES || !waiter_groups_look_first(waiter))
		waiter_block(waiter);
}

/*
 * Runs a blocked XREAD again. Once it has waited, an error counts as no data,
 * because the key may be recreated.
 */
static void
read_again(struct waiter *waiter)
{
	struct cold_reads *cold = waiter->waiters->front->cold;
	struct resp_call call = waiter->call;
	struct resp_stream_read read;
	struct resp_stream_entries *news;
	struct tcp_task task = {0};
	uint32_t found = 0;
	struct slice reply;

	if (!waiter_is_authorized(waiter) ||
	    !reserve_reply(waiter, waiter->reply_bytes))
		return;
	call.batch = NULL;
	call.task = &task;
	call.out = &waiter->reply;
	call.may_move = false;
	/* The session cannot retry this command, so a disk read blocks. */
	cold_reads_let_wait(cold, true);
	CHECK(resp_take_stream_read(&call, &read));
	news = resp_find_stream_news(&call, &read, &found);
	if (news != NULL && found > 0)
		(void)resp_write_stream_news(&call, &read, news, found);
	cold_reads_let_wait(cold, false);
	tcp_task_deinit(&task);
	reply = buffer_slice(&waiter->reply);
	if (reply.size > 0 && (reply.data[0] != '-' || !waiter->has_waited)) {
		if (reserve_reply(waiter, reply.size))
			waiter_answer(waiter);
		else
			waiter_block(waiter);
		return;
	}
	waiter_release_reply(waiter);
	buffer_clear(&waiter->reply, REPLY_KEPT_BYTES);
	waiter_block(waiter);
}

static void
run_waiters(struct waiters *waiters)
{
	struct waiter *waiter;

	while ((waiter = TAILQ_FIRST(&waiters->due)) != NULL) {
		TAILQ_REMOVE(&waiters->due, waiter, link);
		waiter->is_due = false;
		if (waiter->end != WAITER_STAYS)
			waiter_answer_nothing(waiter);
		else if (waiter->reads)
			read_again(waiter);
		else
			arrive(waiter);
	}
}

void
waiters_run(void *context)
{
	struct waiters *waiters = context;
	struct front *front = waiters->front;
	bool has_chained = waiters->has_chained;
	struct wait_key *key;
	struct error ignored;
	size_t count;

	/* The changes may be newer than the reader's last refresh. */
	front->is_fresh = false;
	if (front_refresh(front, &ignored) != STATUS_OK) {
		waiters_retry_later(waiters);
		wakeup_barrier_release(waiters, false);
		return;
	}
	waiters->has_chained = false;
	run_waiters(waiters);
	/* Keys that cannot be served now are queued again. */
	for (count = waiters->table.keys.count; count > 0; count--) {
		key = wait_table_next(&waiters->table);
		if (key == NULL)
			break;
		serve(waiters, key);
	}
	waiter_groups_send_new(waiters);
	block_passed_over(waiters);
	/*
	 * serve() has queued the XREAD clients, and those that it has failed.
	 */
	run_waiters(waiters);
	wakeup_barrier_release(waiters, has_chained);
}

/* The result of a pop */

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
