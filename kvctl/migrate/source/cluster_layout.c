#include "kvctl/migrate/source/cluster_layout.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/codec/decimal.h"

/* "ID HOST:PORT@BUS FLAGS MASTER PING PONG EPOCH LINK SLOTS..." */
struct node_line {
	struct slice id;
	char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	struct slice flags;
	struct slice master_id;
	struct slice slots;
};

static void
next_line(struct slice *nodes, struct node_line *out)
{
	struct slice fields[8];
	struct slice address;
	size_t size;

	(void)text_cut_line(nodes, &out->slots);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		(void)text_cut(&out->slots, ' ', &fields[i]);
	out->id = fields[0];
	out->flags = fields[2];
	out->master_id = fields[3];
	(void)text_cut(&fields[1], '@', &address);
	for (size = address.size; size > 0 && address.data[size - 1] != ':';)
		size--;
	redis_endpoint_format(slice_of(address.data, size - (size > 0)),
	    text_behind(address, size), out->endpoint);
}

struct slice
cluster_nodes_own_id(struct slice nodes)
{
	struct node_line line;

	while (nodes.size > 0) {
		next_line(&nodes, &line);
		if (text_take(&line.flags, "myself"))
			return line.id;
	}
	return SLICE_EMPTY;
}

bool
cluster_nodes_next_replica(struct slice *nodes, struct slice master_id,
    struct slice *id, char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX])
{
	struct node_line line;

	while (nodes->size > 0) {
		next_line(nodes, &line);
		if (!slice_equal(line.master_id, master_id))
			continue;
		*id = line.id;
		memcpy(endpoint, line.endpoint, strlen(line.endpoint) + 1);
		return true;
	}
	return false;
}

/* Adds ranges such as "0-5460 7000" to the shard, and to all slots so far. */
static enum status
parse_slots(struct slice text, struct cluster_shard *shard,
    struct slot_set *assigned, struct error *err)
{
	while (text.size > 0) {
		struct slice range;
		struct slice start;
		int64_t first;
		int64_t last;

		(void)text_cut(&text, ' ', &range);
		if (text_take(&range, "["))
			return error_set(err, STATUS_INVALID,
			    "the Redis Cluster is being resharded; run the "
			    "import again when that has ended");
		if (!text_cut(&range, '-', &start))
			range = start;
		if (!decimal_parse(start, &first) ||
		    !decimal_parse(range, &last) || first < 0 || last < first ||
		    last >= KEY_SLOTS)
			return error_set(err, STATUS_INVALID,
			    "the reply to CLUSTER NODES is malformed");
		if (first < shard->first_slot)
			shard->first_slot = (unsigned)first;
		for (int slot = (int)first; slot <= last; slot++) {
			if (slot_set_has(assigned, slot))
				return error_set(err, STATUS_INVALID,
				    "slot %d of the Redis Cluster has two "
				    "masters",
				    slot);
			slot_set_add(assigned, slot, slot);
			slot_set_add(&shard->slots, slot, slot);
		}
	}
	return STATUS_OK;
}

static void
list_peers(struct slice nodes, const struct node_line *master,
    struct cluster_shard *shard)
{
	size_t used = strlen(master->endpoint);
	struct node_line line;

	memcpy(shard->endpoint, master->endpoint, used + 1);
	memcpy(shard->peers, master->endpoint, used + 1);
	while (cluster_nodes_next_replica(
	    &nodes, master->id, &line.id, line.endpoint))
		if (used + 1 + strlen(line.endpoint) < sizeof(shard->peers))
			used += (size_t)snprintf(shard->peers + used,
			    sizeof(shard->peers) - used, ",%s", line.endpoint);
}

static enum status
parse_shards(struct slice nodes, struct cluster_layout *out, struct error *err)
{
	struct slot_set assigned = {0};
	struct node_line line;

	for (struct slice rest = nodes; rest.size > 0;) {
		struct cluster_shard *shard;

		next_line(&rest, &line);
		if (line.slots.size == 0)
			continue;
		out->shards =
		    array_grow(out->shards, out->count, sizeof(*shard));
		shard = &out->shards[out->count++];
		*shard = (struct cluster_shard){.first_slot = KEY_SLOTS};
		if (parse_slots(line.slots, shard, &assigned, err) != STATUS_OK)
			return err->code;
		list_peers(nodes, &line, shard);
	}
	for (unsigned slot = 0; slot < KEY_SLOTS; slot++)
		if (!slot_set_has(&assigned, (int)slot))
			return error_set(err, STATUS_INVALID,
			    "slot %u of the Redis Cluster has no master", slot);
	return STATUS_OK;
}

static int
compare_shards(const void *a, const void *b)
{
	return (int)((const struct cluster_shard *)a)->first_slot -
	    (int)((const struct cluster_shard *)b)->first_slot;
}

enum status
cluster_layout_parse(
    struct slice nodes, struct cluster_layout *out, struct error *err)
{
	*out = (struct cluster_layout){0};
	if (parse_shards(nodes, out, err) != STATUS_OK) {
		cluster_layout_deinit(out);
		return err->code;
	}
	qsort(out->shards, out->count, sizeof(out->shards[0]), compare_shards);
	for (unsigned i = 0; i < out->count; i++)
		out->fingerprint = checksum64(
		    slice_of(&out->shards[i].slots, sizeof(struct slot_set)),
		    out->fingerprint);
	return STATUS_OK;
}

void
cluster_layout_deinit(struct cluster_layout *layout)
{
	mem_free(layout->shards);
	*layout = (struct cluster_layout){0};
}
