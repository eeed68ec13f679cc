#include "frontend/core/session/routing.h"

#include "common/lsm/view/view_reader.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/front_shard.h"

/*
 * Returns true if the store may serve keys. A restored or empty store may have
 * missed a change of owner, and must not serve until it has joined.
 */
static inline bool
has_joined(const struct front_shard *shard, const struct slot_table *table)
{
	return table == NULL
	    ? !shard->is_enabled
	    : table->instance_id == shard->instance_id || !shard->is_enabled;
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
	else if (table->instance_id == INSTANCE_REPLACED)
		error_set(err, STATUS_UNAVAILABLE,
		    "another instance of shard %u has rejoined in the place of "
		    "this one, which serves no keys; see 'kvctl shard status'",
		    table->shard);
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

/* A refusal rests on the current table, not on the last one that was read. */
static __attribute__((noinline)) enum routing_verdict
check_again(struct session *session, const struct request *request, int slot,
    struct error *err)
{
	struct front *front = session->front;
	const struct slot_table *table;

	(void)front_shard_instance_id(front);
	/* A node that has just started may not have applied its table yet. */
	if (!has_joined(front->shard, view_reader_slots(front->reader))) {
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
	return serves(table, slot) ? ROUTING_HERE : refuse_slot(slot, err);
}

bool
routing_is_here(const struct front *front, int slot)
{
	const struct slot_table *table = view_reader_slots(front->reader);

	return (has_joined(front->shard, table) && serves(table, slot)) ||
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
