/*
 * sentinel_failover - asks the replicator for a leadership transfer, as
 * `kvctl cluster transfer` does, and wakes the client when it has ended.
 *
 *     IDLE -- start --> RUNNING -- reply, or timeout --> DONE -- poll --> IDLE
 *
 * Threads  All on the loop's thread.
 * Limits     One transfer at a time in a worker.
 */
#ifndef FRONTEND_REDIS_SENTINEL_SENTINEL_FAILOVER_H
#define FRONTEND_REDIS_SENTINEL_SENTINEL_FAILOVER_H

#include <stdint.h>

#include "common/base/status.h"
#include "common/ipc/cluster_request.h"

struct cluster_map_node;
struct front;
struct ipc_client;
struct session;

enum failover_state {
	FAILOVER_IDLE,
	FAILOVER_RUNNING,
	FAILOVER_DONE,
};

/* Zeroed at first, except for `front`. */
struct sentinel_failover {
	struct front *front;
	enum failover_state state;
	/* Waits for the result; set to NULL once it has read it, or closed. */
	struct session *session;
	struct error result; /* when DONE */
	struct cluster_request request;
	struct ipc_client *replicator;
	uint64_t deadline_ms;
};

/* Starts a transfer to `target`. The state must be IDLE. */
enum status sentinel_failover_start(struct sentinel_failover *failover,
    struct session *session, const struct cluster_map_node *target,
    struct error *err) MUST_CHECK;

/* Ends a transfer that has timed out, and cleans up after one that is done. */
void sentinel_failover_poll(struct sentinel_failover *failover);

void sentinel_failover_deinit(struct sentinel_failover *failover);

#endif
