/*
 * node_hold - has the writes of all clients of a node wait, or of all nodes of
 * a cluster that are named, by CLIENT PAUSE.
 *
 * Limits   Those by HTTP do not wait.
 * Threads  None inside.
 */
#ifndef FRONTEND_MIGRATION_NODE_HOLD_H
#define FRONTEND_MIGRATION_NODE_HOLD_H

#include <stdint.h>

#include "common/base/status.h"

struct failover;
struct redis_client;

/* Zeroed but for the nodes, which are borrowed. */
struct node_hold {
	const struct failover *nodes;
	struct redis_client **clients; /* one for each endpoint */
};

/* Pauses writes for `ms`. After a failure they may be paused for up to `ms`. */
enum status node_hold_begin(
    struct node_hold *hold, uint64_t ms, struct error *err) MUST_CHECK;

enum status node_hold_end(struct node_hold *hold, struct error *err) MUST_CHECK;

/* The sequence of the last write that was acknowledged. */
enum status node_hold_sequence(
    struct node_hold *hold, uint64_t *out, struct error *err) MUST_CHECK;

void node_hold_deinit(struct node_hold *hold);

#endif
