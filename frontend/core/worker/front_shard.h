/*
 * front_shard - what a frontend knows about its place in a sharded deployment.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WORKER_FRONT_SHARD_H
#define FRONTEND_CORE_WORKER_FRONT_SHARD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/shard/shard_instance.h"
#include "common/engine/reader/stored_map.h"

struct front;
struct loop_timer;
struct own_nodes;

struct front_shard {
	bool is_enabled; /* shards.enabled */
	uint64_t instance_id; /* 0 until it is known */
	bool is_starting; /* the start gate was closed when it was last read */
	uint64_t gate_read_ms; /* by the loop's clock */
	uint64_t serving_id; /* instance_id, once routing has passed the gate */
	struct stored_map stored;
	struct shard_map own_map; /* for front_shard_client_map() */
	struct own_nodes *nodes;
	/* For requests that wait for the owner of their slot (routing.c): */
	struct loop_timer *wait_timer; /* NULL before the first one */
	uint64_t wait_version; /* of the map that they have seen */
	uint64_t wake_ms; /* at the latest */
	/* From front_shard_find_waits(), with the version of its map: */
	bool has_waiting_slots;
	uint64_t waiting_slots_version;
};

/* Sets front->shard and front->is_sharded. */
void front_shard_open(struct front *front);
void front_shard_close(struct front *front);

/* Updates front->is_sharded. Call after a successful refresh of the reader. */
void front_shard_update(struct front *front);

/* Returns the id of this cluster or single node; 0 if it is not known yet. */
uint64_t front_shard_instance_id(struct front *front);

/*
 * Returns true while the node has yet to check that it owns its slots
 * (common/ipc/start_gate.h). Refresh the reader afterwards.
 */
bool front_shard_is_starting(struct front *front);

/*
 * Returns the map as of the reader's last refresh, or the previous map if the
 * store cannot be read. It follows handovers, and is borrowed until the next
 * call.
 */
const struct shard_map *front_shard_map(struct front *front);

/*
 * Like front_shard_map(), for a reply that lists addresses. At a store that may
 * be a copy, the map has only the slots that are served here, and no address.
 */
const struct shard_map *front_shard_client_map(struct front *front);

/* Returns true if the instance `id` may serve keys by this table, or none. */
static inline bool
front_shard_serves_keys(const struct front_shard *shard,
    const struct slot_table *table, uint64_t id)
{
	/* Without shards.enabled, a restored copy can be inspected. */
	return !shard->is_enabled || shard_instance_has_joined(table, id);
}

/*
 * Returns true if requests for some slots may have to wait for an owner: this
 * shard imports, or the map has slots without one.
 */
bool front_shard_find_waits(struct front *front);

/*
 * Counts a redirect, and returns the address of a port of the shard that serves
 * `slot`, borrowed like the map. If there is none, or this store may be a copy,
 * returns NULL and sets STATUS_UNAVAILABLE with the cause.
 */
const char *front_shard_redirect(
    struct front *front, int slot, enum shard_port port, struct error *err);

#endif
