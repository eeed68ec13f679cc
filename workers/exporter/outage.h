/*
 * outage - decides whether a node that is not ready only holds its requests.
 *
 * While a worker restarts or a leader is elected, requests wait, and then
 * succeed. If a load balancer removed the node for that, it would close the
 * connections that the restart keeps. So /readyz?for=traffic tolerates such an
 * outage until the first requests may time out. It does not tolerate a stall
 * that has no such cause.
 *
 * Threads  Pure. Times are those of the monotonic clock.
 */
#ifndef WORKERS_EXPORTER_OUTAGE_H
#define WORKERS_EXPORTER_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "workers/exporter/node_state.h"

/* Zeroes: the node has not served yet, as after a cold start. */
struct outage {
	bool has_served; /* and since then requests have only had to wait */
	bool has_cause; /* since then, a restart or an election was seen */
	uint64_t served_ms; /* when it last did */
	uint32_t replicator_pid; /* at that time */
};

/*
 * For an exporter that replaces another, and so has not seen the node serve.
 * An outage counts as part of the same restart, unless a crash may explain it.
 */
void outage_resume(
    struct outage *outage, const struct node_state *node, uint64_t now_ms);

/*
 * Call at least once a second. Sets `node->holds_requests`. `hold_ms` is how
 * long a request waits before it fails.
 */
void outage_update(struct outage *outage, struct node_state *node,
    uint64_t now_ms, uint64_t hold_ms);

#endif
