#include "workers/sharder/row_update.h"

#include <string.h>

#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_instance.h"

/* Returns true if `a` has some slot with a higher epoch than `b` has it. */
static bool
has_higher_epoch(const struct slot_table *a, const struct slot_table *b)
{
	for (size_t i = 0; i < a->range_count; i++) {
		const struct slot_range *range = &a->ranges[i];
		const struct slot_range *other =
		    slot_table_seek(b, range->first);

		/* An import may be dropped, and the next have a lower epoch. */
		if (slot_state_is_import(range->state) ||
		    range->state == SLOTS_PURGING)
			continue;
		for (; other != NULL && other < b->ranges + b->range_count &&
		     other->first <= range->last;
		     other++)
			if (range->epoch > other->epoch)
				return true;
	}
	return false;
}

static enum shard_problem
check_identity(const struct slot_table *known,
    const struct shard_report *report, struct error *err)
{
	const struct slot_table *table = report->info.table;

	if (table == NULL) {
		error_set(err, STATUS_CONFLICT,
		    "the store is not a shard: restore the shard's backup and "
		    "run 'kvctl shard rejoin'");
		return SHARD_NOT_JOINED;
	}
	if (memcmp(table->deployment_id, known->deployment_id,
		DEPLOYMENT_ID_BYTES) != 0) {
		error_set(err, STATUS_CONFLICT,
		    "the node belongs to another deployment");
		return SHARD_MISMATCH;
	}
	if (table->shard != known->shard) {
		error_set(err, STATUS_CONFLICT, "the node belongs to shard %u",
		    table->shard);
		return SHARD_MISMATCH;
	}
	if (table->instance_id == INSTANCE_REPLACED) {
		error_set(err, STATUS_CONFLICT,
		    "another instance of the shard has replaced the node's");
		return SHARD_MISMATCH;
	}
	if (shard_fence_of(table) != FENCE_NONE) {
		shard_fence_explain(table, STATUS_CONFLICT, err);
		return SHARD_NOT_JOINED;
	}
	if (!shard_instance_has_joined(table, report->instance_id)) {
		error_set(err, STATUS_CONFLICT,
		    "the shard was restored or recovered: run 'kvctl shard "
		    "rejoin'");
		return SHARD_NOT_JOINED;
	}
	return SHARD_REACHED;
}

enum shard_problem
row_update_check(const struct shard_info *row,
    const struct shard_report *report, struct error *err)
{
	const struct slot_table *table = report->info.table;
	enum shard_problem problem = check_identity(row->table, report, err);

	if (problem != SHARD_REACHED)
		return problem;
	if (table->instance_id != row->table->instance_id) {
		/* The terms of two instances cannot be compared. */
		if (report->info.generation > row->generation)
			return SHARD_REACHED;
		error_set(err, STATUS_CONFLICT,
		    "the node belongs to another instance of the shard than "
		    "the one that has joined last");
		return SHARD_MISMATCH;
	}
	if (report->info.term >= row->term &&
	    !has_higher_epoch(row->table, table))
		return SHARD_REACHED;
	error_set(err, STATUS_UNAVAILABLE, "the node lags behind its shard");
	return SHARD_UNREACHABLE;
}

bool
row_update_has_leader(const struct shard_report *report)
{
	for (size_t i = 0; i < report->info.node_count; i++)
		if (report->info.nodes[i].is_leader &&
		    report->info.nodes[i].is_up)
			return true;
	return false;
}

void
row_update_keep_addresses(
    const struct shard_info *row, struct shard_info *fresh)
{
	for (size_t i = 0; i < fresh->node_count; i++) {
		struct shard_node *node = &fresh->nodes[i];

		if (node->addresses[SHARD_PORT_TCP][0] != '\0')
			continue;
		for (size_t k = 0; k < row->node_count; k++) {
			const struct shard_node *old = &row->nodes[k];

			if (strcmp(old->id, node->id) != 0 ||
			    old->addresses[SHARD_PORT_TCP][0] == '\0')
				continue;
			memcpy(node->addresses, old->addresses,
			    sizeof(node->addresses));
			node->is_enabled = old->is_enabled;
		}
	}
}
