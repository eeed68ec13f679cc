#include "common/engine/shard/shard_fence.h"

#include "common/base/check.h"

typedef bool range_test(const struct slot_range *own,
    const struct slot_range *other, const struct slot_table *other_table);

/* Tests each served range of `table` with those of `other` that overlap it. */
static bool
any_overlap(const struct slot_table *table, const struct slot_table *other,
    range_test *test)
{
	for (size_t i = 0; i < table->range_count; i++) {
		const struct slot_range *own = &table->ranges[i];
		const struct slot_range *range =
		    slot_table_seek(other, own->first);

		if (!slot_state_is_served(own->state))
			continue;
		for (; range != NULL &&
		     range < other->ranges + other->range_count &&
		     range->first <= own->last;
		     range++)
			if (test(own, range, other))
				return true;
	}
	return false;
}

/*
 * Imports prove no owner. Nor do slots that `rejoin` has hidden or purges,
 * which have no successor: it may have left them to a lower epoch.
 */
static bool
proves_later_owner(const struct slot_range *own, const struct slot_range *other,
    const struct slot_table *other_table)
{
	if (slot_state_is_served(other->state))
		return other->epoch > own->epoch;
	if (other_table->successor == 0)
		return false;
	if (other->state == SLOTS_RELEASED)
		return other->epoch > own->epoch;
	return other->state == SLOTS_PURGING && other->epoch >= own->epoch;
}

static bool
has_same_epoch(const struct slot_range *own, const struct slot_range *other,
    const struct slot_table *other_table)
{
	return slot_state_is_served(other->state) && other->epoch == own->epoch;
}

bool
shard_fence_is_superseded(
    const struct slot_table *table, const struct slot_table *newer)
{
	return any_overlap(table, newer, proves_later_owner);
}

/* A claim can repeat an epoch that only a snapshot remembers. */
static bool
loses_tie(
    const struct fence_subject *subject, const struct fence_witness *witness)
{
	return !witness->is_starting &&
	    (subject->is_starting ||
		subject->table->shard > witness->table->shard) &&
	    any_overlap(subject->table, witness->table, has_same_epoch);
}

/* Later rounds would skip the subject's new writes as already sent. */
static bool
is_behind_import(
    const struct fence_subject *subject, const struct fence_witness *witness)
{
	return witness->import_id.instance_id == subject->table->instance_id &&
	    (witness->import_id.sequence > subject->table_sequence ||
		witness->read_sequence > subject->sequence);
}

enum shard_fence
shard_fence_judge(
    const struct fence_subject *subject, const struct fence_witness *witness)
{
	const struct slot_table *table = subject->table;
	const struct shard_info *row = witness->row;
	bool is_own_row =
	    row != NULL && row->table->instance_id == table->instance_id;

	if (row != NULL && !is_own_row && row->generation > subject->generation)
		return FENCE_REPLACED;
	if (shard_fence_is_superseded(table, witness->table) ||
	    (is_own_row && shard_fence_is_superseded(table, row->table)) ||
	    loses_tie(subject, witness) || is_behind_import(subject, witness))
		return subject->is_starting ? FENCE_OUTDATED : FENCE_OVERLAPPED;
	return FENCE_NONE;
}

static uint64_t
reserved_id(enum shard_fence fence)
{
	return INSTANCE_REPLACED - (fence - FENCE_REPLACED);
}

struct slot_table *
shard_fence_table(const struct slot_table *table, enum shard_fence fence)
{
	struct slot_table *fenced = slot_table_create(
	    table->deployment_id, table->shard, reserved_id(fence));

	CHECK(fence != FENCE_NONE);
	for (size_t i = 0; i < table->range_count; i++) {
		struct slot_range range = table->ranges[i];

		/* An assigned table may not have the states of an open move. */
		if (range.state == SLOTS_EXPORTING)
			range.state = SLOTS_SERVED;
		else if (slot_state_is_import(range.state))
			range.state = SLOTS_PURGING;
		slot_table_set(fenced, &range);
	}
	return fenced;
}

enum shard_fence
shard_fence_of(const struct slot_table *table)
{
	for (enum shard_fence fence = FENCE_REPLACED;
	     table != NULL && fence < FENCE_COUNT; fence++)
		if (table->instance_id == reserved_id(fence))
			return fence;
	return FENCE_NONE;
}

const char *
shard_fence_name(enum shard_fence fence)
{
	static const char *const names[FENCE_COUNT] = {
	    [FENCE_NONE] = "none",
	    [FENCE_REPLACED] = "replaced",
	    [FENCE_COPY] = "copy",
	    [FENCE_OUTDATED] = "outdated",
	    [FENCE_OVERLAPPED] = "overlapped",
	};

	return names[fence];
}

enum status
shard_fence_explain(
    const struct slot_table *table, enum status code, struct error *err)
{
	enum shard_fence fence = shard_fence_of(table);

	CHECK(fence != FENCE_NONE);
	if (fence == FENCE_REPLACED)
		return error_set(err, code,
		    "another instance of shard %u has rejoined in the place of "
		    "this one, which serves no keys: stop its nodes, or, if "
		    "the other instance is permanently gone, run 'kvctl shard "
		    "rejoin' here",
		    table->shard);
	if (fence == FENCE_COPY)
		return error_set(err, code,
		    "this store is a copy of shard %u, and serves no keys: "
		    "stop "
		    "it, or stop the original permanently and run 'kvctl shard "
		    "rejoin' here",
		    table->shard);
	return error_set(err, code,
	    "shard %u is outdated: its data is older than a move of its slots. "
	    "It serves no keys until %s has run",
	    table->shard,
	    fence == FENCE_OUTDATED ? "'kvctl shard rejoin'"
				    : "'kvctl shard rejoin --yes'");
}
