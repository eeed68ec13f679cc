#include "workers/exporter/shard_source.h"

#include "common/ipc/lease_page.h"
#include "common/ipc/start_gate.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/shard_instance.h"
#include "workers/exporter/health.h"

void
shard_source_deinit(struct shard_source *source)
{
	lease_page_close(source->lease_page);
	stored_map_deinit(&source->stored);
}

/* Returns 0 while the node's cluster has no id. */
static uint64_t
read_instance_id(struct shard_source *source, const struct node_state *node)
{
	struct error ignored;

	if (!health_has_role(node, ROLE_REPLICATOR))
		return source->instance_id;
	if (source->lease_page == NULL &&
	    lease_page_open(source->runtime_directory, &source->lease_page,
		&ignored) != STATUS_OK)
		return 0;
	return lease_page_history(source->lease_page);
}

static enum shard_wait
find_wait(struct shard_source *source, const struct node_state *node,
    const struct slot_table *table)
{
	uint64_t instance_id = read_instance_id(source, node);

	/* A member that lags may not have applied its cluster's table yet. */
	if (instance_id == 0 || node->cluster.is_catching_up)
		return SHARD_WAITS_NOT;
	if (table == NULL)
		return SHARD_WAITS_INIT;
	return shard_instance_has_joined(table, instance_id)
	    ? SHARD_WAITS_NOT
	    : SHARD_WAITS_REJOIN;
}

static bool
is_live(struct shard_source *source, const struct node_state *node,
    const struct slot_table *table)
{
	const struct shard_instance instance = {.table = table,
	    .id = read_instance_id(source, node),
	    .has_sharder = source->is_enabled,
	    .is_starting = start_gate_is_closed(source->runtime_directory)};
	struct error ignored;

	return shard_instance_is_live(&instance, &ignored);
}

static struct shard_move
read_move(struct view_reader *reader)
{
	struct shard_move move = {0};
	struct buffer bytes = {0};
	struct move_status status;
	struct error ignored;

	if (move_status_read(reader, 0, &bytes, &ignored) == STATUS_OK &&
	    move_status_decode(buffer_slice(&bytes), &status))
		move = shard_view_describe_move(&status);
	buffer_deinit(&bytes);
	return move;
}

void
shard_source_read(struct shard_source *source, const struct node_state *node,
    struct shard_view *out)
{
	struct view_reader *reader = node->store.view;
	struct error ignored;

	*out = (struct shard_view){.is_enabled = source->is_enabled};
	if (node->store.view_error.code != STATUS_OK ||
	    stored_map_update(&source->stored, reader, &ignored) != STATUS_OK)
		return;
	out->table = view_reader_slots(reader);
	out->map = &source->stored.map;
	out->may_be_copy =
	    out->table != NULL && !is_live(source, node, out->table);
	if (source->is_enabled)
		out->wait = find_wait(source, node, out->table);
	if (out->table != NULL && out->wait == SHARD_WAITS_NOT)
		out->move = read_move(reader);
	if (out->move.stage != SHARD_MOVE_NONE)
		out->stall = move_stall_read(source->runtime_directory);
	out->is_map_frozen = out->wait != SHARD_WAITS_NOT ||
	    (health_has_role(node, ROLE_REPLICATOR) ? !health_has_leader(node)
						    : !source->is_enabled);
}
