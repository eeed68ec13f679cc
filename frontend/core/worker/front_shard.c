#include "frontend/core/worker/front_shard.h"

#include "common/base/mem.h"
#include "common/ipc/start_gate.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/metrics.h"
#include "common/worker/settings.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/worker/own_nodes.h"

static const struct {
	const char *setting;
	enum metric_protocol protocol;
} ports[SHARD_PORT_COUNT] = {
    [SHARD_PORT_TCP] = {"tcp.addr", METRIC_PROTOCOL_BINARY},
    [SHARD_PORT_CLUSTER] = {"tcp.cluster_addr", METRIC_PROTOCOL_RESP},
    [SHARD_PORT_HTTP] = {"http.addr", METRIC_PROTOCOL_HTTP},
    [SHARD_PORT_STATUS] = {"metrics.addr", METRIC_PROTOCOL_HTTP},
};

void
front_shard_open(struct front *front)
{
	front->shard = mem_new(sizeof(*front->shard));
	front->shard->is_enabled =
	    settings_is(front->settings, CONFIG_SHARDS_ENABLED, "yes");
	front->shard->is_starting = front->shard->is_enabled;
	if (settings_has(front->settings, DERIVED_INSTANCE_ID))
		front->shard->instance_id =
		    settings_u64(front->settings, DERIVED_INSTANCE_ID);
	front->shard->nodes = own_nodes_create(front->settings);
	/* Until the store has been read, it may have a slot table. */
	front->is_sharded = true;
}

void
front_shard_close(struct front *front)
{
	if (front->shard == NULL)
		return;
	loop_timer_close(front->shard->wait_timer);
	stored_map_deinit(&front->shard->stored);
	shard_map_deinit(&front->shard->own_map);
	own_nodes_close(front->shard->nodes);
	mem_free(front->shard);
}

void
front_shard_update(struct front *front)
{
	front->is_sharded = front->shard->is_enabled ||
	    view_reader_slots(front->reader) != NULL;
}

bool
front_shard_is_starting(struct front *front)
{
	struct front_shard *shard = front->shard;
	uint64_t now_ms = loop_now_ms(front->loop);

	if (!shard->is_starting || shard->gate_read_ms == now_ms)
		return shard->is_starting;
	shard->gate_read_ms = now_ms;
	shard->is_starting = start_gate_is_closed(
	    settings_string(front->settings, CONFIG_RUNTIME_DIR));
	if (shard->is_starting)
		return true;
	/* The sharder may have fenced the shard before it opened the gate. */
	front->is_fresh = false;
	return false;
}

uint64_t
front_shard_instance_id(struct front *front)
{
	struct front_shard *shard = front->shard;

	if (front->reads != NULL)
		shard->instance_id = reads_history(front->reads);
	if (shard->serving_id != shard->instance_id)
		shard->serving_id = 0;
	return shard->instance_id;
}

const struct shard_map *
front_shard_map(struct front *front)
{
	struct error ignored;

	(void)!stored_map_update(
	    &front->shard->stored, front->reader, &ignored);
	front->shard->stored.map.follows_handovers = true;
	return &front->shard->stored.map;
}

/* Also refreshes the reader, whose table must be as new as the start gate. */
static bool
is_live(struct front *front, struct error *reason)
{
	struct shard_instance instance = {.id = front_shard_instance_id(front),
	    .has_sharder = front->shard->is_enabled ||
		own_nodes_have_sharder(front->shard->nodes),
	    .is_starting = front_shard_is_starting(front)};

	(void)!front_refresh(front, reason);
	instance.table = view_reader_slots(front->reader);
	return shard_instance_is_live(&instance, reason);
}

const struct shard_map *
front_shard_client_map(struct front *front)
{
	struct front_shard *shard = front->shard;
	struct slot_table *table;
	struct error ignored;

	if (is_live(front, &ignored))
		return front_shard_map(front);
	table = view_reader_slots(front->reader);
	shard_map_deinit(&shard->own_map);
	if (table != NULL &&
	    front_shard_serves_keys(shard, table, shard->instance_id))
		shard_map_put(&shard->own_map,
		    &(struct shard_info){.table = slot_table_retain(table)});
	return &shard->own_map;
}

bool
front_shard_find_waits(struct front *front)
{
	const struct slot_table *table = view_reader_slots(front->reader);
	const struct shard_map *map = front_shard_map(front);
	struct front_shard *shard = front->shard;
	struct slot_run run = {.last = -1};

	shard->waiting_slots_version = shard->stored.version;
	shard->has_waiting_slots =
	    table != NULL && slot_table_is_importing(table);
	while (!shard->has_waiting_slots && run.last + 1 < KEY_SLOTS) {
		run = shard_map_run(map, run.last + 1);
		shard->has_waiting_slots = run.owner == NULL;
	}
	return shard->has_waiting_slots;
}

static const char *
refuse_unowned(int slot, struct error *err)
{
	if (slot == SLOT_OTHER_DATABASES)
		error_set(err, STATUS_UNAVAILABLE,
		    "only shard 1 serves the databases other than 0, and its "
		    "address is not known here");
	else
		error_set(err, STATUS_UNAVAILABLE,
		    "no other shard is known to serve slot %d; see 'kvctl "
		    "shard status'",
		    slot);
	return NULL;
}

const char *
front_shard_redirect(
    struct front *front, int slot, enum shard_port port, struct error *err)
{
	const struct shard_info *owner;
	const struct shard_node *node;

	/* The store or a TCP worker may have refused by a newer table. */
	front->is_fresh = false;
	if (!is_live(front, err))
		return NULL;
	owner = slot < 0 ? NULL : shard_map_owner(front_shard_map(front), slot);
	if (owner == NULL || owner->table == view_reader_slots(front->reader))
		return refuse_unowned(slot, err);
	node = shard_info_choose_node(owner, port);
	if (node == NULL) {
		error_set(err, STATUS_UNAVAILABLE,
		    "the key belongs to shard %u, where no node is known to "
		    "have %s set",
		    owner->table->shard, ports[port].setting);
		return NULL;
	}
	metrics_add(METRIC_SHARD_REDIRECTS, ports[port].protocol, 0, 1);
	return node->addresses[port];
}
