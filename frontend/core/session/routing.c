#include "frontend/core/session/routing.h"

#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/shard_fence.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/front_shard.h"

/* How often the table is read for waiting requests, and their time checked. */
#define WAIT_POLL_MS 2u
#define WAIT_WAKE_MS 100u

/*
 * Returns true if the store may serve keys. A restored or empty store may have
 * missed a change of owner, and must not serve until it has joined.
 */
static inline bool
has_joined(const struct front_shard *shard, const struct slot_table *table)
{
	return front_shard_serves_keys(shard, table, shard->instance_id);
}

void
routing_refresh(struct front *front)
{
	struct error ignored;

	(void)!front_refresh(front, &ignored);
}

bool
routing_has_joined(struct front *front)
{
	(void)front_shard_instance_id(front);
	return has_joined(front->shard, view_reader_slots(front->reader));
}

static inline bool
serves(const struct slot_table *table, int slot)
{
	if (table == NULL)
		return true;
	return slot >= 0 ? slot_table_serves(table, slot)
			 : slot == SLOT_LOCAL || table->is_whole;
}

bool
routing_is_isolated(struct front *front)
{
	struct error ignored;

	return reads_is_isolated(front->reads) &&
	    front_refresh(front, &ignored) == STATUS_OK &&
	    routing_has_joined(front);
}

void
routing_prepare_redirect(
    const struct front *front, struct request *request, int slot)
{
	request->needs_no_majority =
	    slot >= 0 && !serves(view_reader_slots(front->reader), slot);
}

void
routing_fail_isolated(struct error *err)
{
	error_set(err, STATUS_UNAVAILABLE,
	    "the slots of this shard have changed; repeat the request");
}

static enum routing_verdict
refuse_unjoined(const struct slot_table *table, struct error *err)
{
	if (table == NULL)
		error_set(err, STATUS_UNAVAILABLE,
		    "shards.enabled is set, but this store is not a shard: run "
		    "'kvctl shard init' for a new deployment, or restore the "
		    "shard's backup and run 'kvctl shard rejoin'");
	else if (shard_fence_of(table) != FENCE_NONE)
		shard_fence_explain(table, STATUS_UNAVAILABLE, err);
	else
		error_set(err, STATUS_UNAVAILABLE,
		    "shard %u was restored or recovered, and serves no keys "
		    "until 'kvctl shard rejoin' has run",
		    table->shard);
	return ROUTING_REFUSED;
}

static enum routing_verdict
refuse_slot(int slot, struct error *err)
{
	if (slot >= 0)
		slot_set_moved(err, slot);
	else
		error_set(err, STATUS_CROSS_SLOT,
		    slot == SLOT_SEVERAL
			? "the keys are in different hash slots"
			: "the keys may be on several shards");
	return ROUTING_REFUSED;
}

static void
on_wait_timer(void *context)
{
	struct front *front = context;
	struct front_shard *shard = front->shard;
	bool was_starting = shard->is_starting;
	struct error ignored;

	front->is_fresh = false;
	if (front_shard_is_starting(front) == was_starting &&
	    front_refresh(front, &ignored) == STATUS_OK &&
	    view_reader_shards_version(front->reader) == shard->wait_version &&
	    loop_now_ms(front->loop) < shard->wake_ms) {
		loop_timer_start(shard->wait_timer, WAIT_POLL_MS);
		return;
	}
	front->needs_room = true;
	session_on_room(front);
}

/* Returns false if the request has already waited for limits.park_timeout. */
static bool
wait_for_owner(struct session *session, const struct request *request)
{
	uint64_t received = stream_received_bytes(session->stream);
	struct front *front = session->front;
	struct front_shard *shard = front->shard;
	uint64_t now_ms = loop_now_ms(front->loop);

	if (received - request->input.size >= session->owner_wait_end) {
		session->owner_wait_ms = now_ms;
		session->owner_wait_end = received;
	}
	if (now_ms >= session->owner_wait_ms + front->limits.park_ms)
		return false;
	if (shard->wait_timer == NULL)
		shard->wait_timer =
		    loop_timer_create(front->loop, on_wait_timer, front);
	if (!loop_timer_is_running(shard->wait_timer)) {
		shard->wait_version = view_reader_shards_version(front->reader);
		shard->wake_ms = now_ms + WAIT_WAKE_MS;
		loop_timer_start(shard->wait_timer, WAIT_POLL_MS);
	}
	return true;
}

/*
 * For a hash slot that this shard does not serve. A slot that no row has waits
 * too, because the map may not have the target of a finished move yet.
 */
static enum routing_verdict
route_foreign(struct session *session, const struct request *request, int slot,
    struct error *err)
{
	struct front *front = session->front;
	const struct slot_table *table = view_reader_slots(front->reader);
	const struct shard_info *owner =
	    shard_map_owner(front_shard_map(front), slot);
	bool is_coming = slot_table_must_wait(table, slot) ||
	    (owner != NULL && owner->table->shard == table->shard);

	if (!is_coming &&
	    (owner != NULL || slot_table_state(table, slot) != SLOTS_ABSENT))
		return refuse_slot(slot, err);
	if (wait_for_owner(session, request))
		return ROUTING_WAITS;
	if (!is_coming)
		return refuse_slot(slot, err);
	error_set(err, STATUS_UNAVAILABLE,
	    "slot %d is moving to this shard, and its source has not handed it "
	    "over in time; see 'kvctl shard status'",
	    slot);
	return ROUTING_REFUSED;
}

/*
 * A node without a majority cannot be checked. It still serves the reads that
 * accept stale data.
 */
static enum routing_verdict
await_gate(
    struct session *session, const struct request *request, struct error *err)
{
	if (request->class != REQUEST_WRITE &&
	    reads_is_isolated(session->front->reads))
		return ROUTING_HERE;
	if (wait_for_owner(session, request))
		return ROUTING_WAITS;
	error_set(err, STATUS_UNAVAILABLE,
	    "this node has just started, and has not checked with the other "
	    "shards that it owns its slots; repeat the request");
	return ROUTING_REFUSED;
}

enum routing_verdict
routing_await_start(
    struct session *session, const struct request *request, struct error *err)
{
	return front_shard_is_starting(session->front)
	    ? await_gate(session, request, err)
	    : ROUTING_HERE;
}

/* A refusal rests on the current table, not on the last one that was read. */
static __attribute__((noinline)) enum routing_verdict
check_again(struct session *session, const struct request *request, int slot,
    struct error *err)
{
	struct front *front = session->front;
	bool is_starting = front_shard_is_starting(front);
	const struct slot_table *table;
	enum routing_verdict start;

	(void)front_shard_instance_id(front);
	/* A node that has just started may not have applied its table yet. */
	if (is_starting ||
	    !has_joined(front->shard, view_reader_slots(front->reader))) {
		enum read_verdict verdict =
		    session_may_read(session, request, err);

		if (verdict != READ_GOES)
			return verdict == READ_WAITS ? ROUTING_WAITS
						     : ROUTING_REFUSED;
	}
	if (front_refresh(front, err) != STATUS_OK)
		return ROUTING_REFUSED;
	table = view_reader_slots(front->reader);
	if (!has_joined(front->shard, table))
		return refuse_unjoined(table, err);
	if (!is_starting)
		front->shard->serving_id = front->shard->instance_id;
	else if ((start = await_gate(session, request, err)) != ROUTING_HERE)
		return start;
	if (serves(table, slot))
		return ROUTING_HERE;
	return slot >= 0 && slot < KEY_SLOTS
	    ? route_foreign(session, request, slot, err)
	    : refuse_slot(slot, err);
}

bool
routing_is_here(const struct front *front, int slot)
{
	const struct slot_table *table = view_reader_slots(front->reader);

	return (front_shard_serves_keys(
		    front->shard, table, front->shard->serving_id) &&
		   serves(table, slot)) ||
	    slot == SLOT_NONE;
}

enum routing_verdict
routing_check(struct session *session, const struct request *request, int slot,
    struct error *err)
{
	return LIKELY(routing_is_here(session->front, slot))
	    ? ROUTING_HERE
	    : check_again(session, request, slot, err);
}
