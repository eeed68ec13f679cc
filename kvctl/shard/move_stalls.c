#include "kvctl/shard/move_stalls.h"

#include "common/client/failover.h"
#include "kvctl/connect/node_client.h"

#define LEADER_TIMEOUT_MS 2000

static struct move_stall
ask_node(const struct kvctl *kvctl, const char *address)
{
	struct shard_link link = {
	    .node = node_client_create_other(kvctl, address)};
	struct move_stall stall = {0};
	struct error ignored;

	node_client_failover(link.node)->options.timeout_ms = LEADER_TIMEOUT_MS;
	if (shard_link_read_move(&link, CONSISTENCY_LOCAL, &ignored) ==
	    STATUS_OK)
		stall = link.move.stall;
	shard_link_deinit(&link);
	return stall;
}

struct move_stall
move_stalls_read(const struct kvctl *kvctl, const struct shard_link *link)
{
	const struct shard_node *leader =
	    shard_info_choose_node(&link->info, SHARD_PORT_TCP);

	if (link->state != SHARD_UP ||
	    move_progress_of(&link->move, NULL).stage == MOVE_STAGE_IDLE)
		return (struct move_stall){0};
	/* Such a node has no sharder, which would report the cause. */
	if (leader != NULL && leader->is_leader && !leader->is_enabled)
		return move_stall_of(
		    slice_of_string("its leader does not have shards.enabled"),
		    false);
	return link->report.is_leader || leader == NULL
	    ? link->move.stall
	    : ask_node(kvctl, leader->addresses[SHARD_PORT_TCP]);
}

void
move_stalls_add_problems(const struct kvctl *kvctl,
    const struct deployment *deployment, json_t *problems)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct move_stall stall = move_stalls_read(kvctl, link);

		if (move_stall_is_set(&stall))
			json_array_append_new(problems,
			    json_sprintf(
				MOVE_STALL_FORMAT, link->number, stall.cause));
	}
}
