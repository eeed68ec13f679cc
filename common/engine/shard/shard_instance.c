#include "common/engine/shard/shard_instance.h"

#include "common/engine/shard/shard_fence.h"

bool
shard_instance_has_sharder(const struct shard_info *info)
{
	for (size_t i = 0; i < info->node_count; i++)
		if (info->nodes[i].is_up && info->nodes[i].is_enabled)
			return true;
	return false;
}

bool
shard_instance_is_live(
    const struct shard_instance *instance, struct error *reason)
{
	const struct slot_table *table = instance->table;

	if (table == NULL)
		error_set(
		    reason, STATUS_UNAVAILABLE, "this store is not a shard");
	else if (shard_fence_of(table) != FENCE_NONE)
		shard_fence_explain(table, STATUS_UNAVAILABLE, reason);
	/* A checked shard lacks its id briefly during kvctl cluster found. */
	else if (instance->id != 0 &&
	    !shard_instance_has_joined(table, instance->id))
		error_set(reason, STATUS_UNAVAILABLE,
		    "this is a restored copy of shard %u, which refers to no "
		    "other shard until 'kvctl shard rejoin' has run",
		    table->shard);
	else if (!instance->has_sharder)
		error_set(reason, STATUS_UNAVAILABLE,
		    "this node does not have shards.enabled, so it may be a "
		    "copy of shard %u, and refers to no other shard",
		    table->shard);
	else if (instance->is_starting)
		error_set(reason, STATUS_UNAVAILABLE,
		    "this node has not checked since its start that it is not "
		    "a copy of shard %u, which needs a leader; use another "
		    "shard",
		    table->shard);
	else
		return true;
	return false;
}
