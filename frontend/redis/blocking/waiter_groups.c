/*
 * Serves the clients that are blocked in XREADGROUP.
 *
 * Like BLPOP, such a client keeps its write, which is sent when a stream has
 * entries that its group has not delivered. It is also sent when the key or the
 * group is gone, and then returns the error. Nothing is undone for a client
 * that disconnects: its entries stay pending.
 */
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/blocking/waiter_claims.h"
#include "frontend/redis/blocking/waiters_private.h"
#include "frontend/redis/commands/streams/resp_groups.h"

void
waiter_groups_enter(struct waiter *waiter)
{
	waiter->group_places = arena_new(&waiter->memory,
	    waiter->place_count * sizeof(*waiter->group_places));
	for (uint32_t i = 0; i < waiter->place_count; i++)
		wait_table_add(&waiter->places[i].key->groups,
		    &waiter->group_places[i], waiter, 0,
		    waiter->delivery.group);
}

static void
set_must_send(struct waiter *waiter, bool must_send)
{
	struct waiter_list *unsent = &waiter->waiters->unsent;

	if (must_send && !waiter->must_send)
		TAILQ_INSERT_TAIL(unsent, waiter, unsent_link);
	else if (!must_send && waiter->must_send)
		TAILQ_REMOVE(unsent, waiter, unsent_link);
	waiter->must_send = must_send;
}

void
waiter_groups_leave(struct waiter *waiter)
{
	set_must_send(waiter, false);
	for (uint32_t i = 0; i < waiter->place_count; i++)
		wait_table_remove(
		    &waiter->places[i].key->groups, &waiter->group_places[i]);
}

/* A key that is not a stream, or cannot be read, has no groups. */
static void
open_stream(
    struct waiters *waiters, const struct wait_key *key, struct value_tree *out)
{
	struct error ignored;

	(void)!value_tree_load(
	    &waiters->keys, key->named.space, key->named.name, out, &ignored);
}

/* A stream that cannot be read counts as ready: the write reports the error. */
static struct group_poll
poll_stream(const struct waiter *waiter, const struct tree *stream)
{
	struct group_poll poll;
	struct error ignored;

	if (resp_poll_group(stream, &waiter->delivery,
		view_reader_now_ms(waiter->waiters->front->reader), &poll,
		&ignored) != STATUS_OK)
		poll.backlog = UINT64_MAX;
	return poll;
}

bool
waiter_groups_look_first(struct waiter *waiter)
{
	bool has_some = false;

	for (uint32_t i = 0; i < waiter->place_count; i++) {
		struct value_tree stream;
		struct group_poll poll;

		open_stream(waiter->waiters, waiter->places[i].key, &stream);
		poll = poll_stream(waiter, &stream.tree);
		has_some |= poll.backlog > 0;
		if (poll.backlog > 0 || poll.touches_consumer)
			set_must_send(waiter, true);
		value_tree_close(&stream);
	}
	return has_some;
}

static bool
send_delivery(struct waiter *waiter, struct blocked_key_link *place)
{
	if (!waiter_send(waiter, place))
		return false;
	set_must_send(waiter, false);
	return true;
}

/* Serves the oldest consumers of a group, until `backlog` entries are used. */
static bool
serve_group(const struct wait_key *group, uint64_t backlog, bool is_pushed)
{
	struct blocked_key_link *place = TAILQ_FIRST(&group->places);

	for (; place != NULL && backlog > 0; place = TAILQ_NEXT(place, link)) {
		struct waiter *waiter = place->waiter;
		uint64_t wanted =
		    waiter->count > 0 ? waiter->count : UINT32_MAX;

		if (waiter->is_due || waiter->is_early ||
		    (is_pushed && waiter->state != WAITER_WAITS))
			continue;
		if (waiter->state == WAITER_WAITS &&
		    !send_delivery(
			waiter, &waiter->places[place - waiter->group_places]))
			return false;
		if (backlog != UINT64_MAX)
			backlog -= wanted < backlog ? wanted : backlog;
	}
	return true;
}

/* Returns false if some consumer of the group has to be retried. */
static bool
serve_from_store(struct waiters *waiters, struct wait_key *key,
    struct wait_key *group, const struct tree *stream)
{
	const struct waiter *first = TAILQ_FIRST(&group->places)->waiter;
	uint64_t backlog = waiter_awaits_memory(first, key)
	    ? 1
	    : poll_stream(first, stream).backlog;

	return waiter_claims_defer(waiters, key, group, backlog) ||
	    serve_group(group, backlog, false);
}

/*
 * The groups take turns: a retry starts at the group that had to wait, or at
 * the next one if it has got something. So busy groups cannot starve the
 * others, and a retry does not poll the groups that were just served.
 */
bool
waiter_groups_serve(
    struct waiters *waiters, struct wait_key *key, uint64_t pushed)
{
	struct wait_table *groups = &key->groups;
	struct value_tree stream = {0};
	bool is_done = true;

	if (groups->keys.count == 0)
		return true;
	if (pushed == 0)
		open_stream(waiters, key, &stream);
	for (size_t i = 0; i < groups->keys.count && is_done; i++) {
		struct wait_key *group = TAILQ_FIRST(&groups->turns);
		uint64_t sent = waiters->sent;

		is_done = pushed > 0
		    ? serve_group(group,
			  waiter_claims_share(waiters, key, group, pushed),
			  true)
		    : serve_from_store(waiters, key, group, &stream.tree);
		if (is_done || waiters->sent != sent)
			wait_table_end_turn(groups, group);
	}
	value_tree_close(&stream);
	return is_done;
}

void
waiter_groups_send_new(struct waiters *waiters)
{
	struct waiter *waiter = TAILQ_FIRST(&waiters->unsent);
	struct waiter *next;

	for (; waiter != NULL; waiter = next) {
		next = TAILQ_NEXT(waiter, unsent_link);
		/* A key still due may have older consumers to serve. */
		if (!waiter->is_due && !waiter->places[0].key->is_due)
			(void)send_delivery(waiter, &waiter->places[0]);
	}
}
