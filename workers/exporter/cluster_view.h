/*
 * cluster_view - the state of the cluster, as last reported by this node's
 * replicator (common/ipc/cluster_report.h).
 *
 * Failure  A missing, stale or malformed report yields no information.
 */
#ifndef WORKERS_EXPORTER_CLUSTER_VIEW_H
#define WORKERS_EXPORTER_CLUSTER_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define CLUSTER_VIEW_NAME_BYTES_MAX 63

/* Rates per second, or their integrals. */
struct peer_load {
	double reads;
	double writes;
	double hits;
	double misses;
};

struct cluster_view {
	struct slice report; /* a JSON object; empty: nothing is known */
	size_t peer_count; /* members beside this node */
	size_t up_count; /* the reachable peers */
	char away[CLUSTER_VIEW_NAME_BYTES_MAX + 1]; /* one that does not */
	/* A peer with other size limits than this node; "": there is none. */
	char other_limits[CLUSTER_VIEW_NAME_BYTES_MAX + 1];
	/* The error for writes while quorum_size lacks voters; else "". */
	char write_refusal[ERROR_TEXT_BYTES_MAX];
	bool awaits_promotion; /* its members file has a role that it lacks */
	bool is_catching_up; /* since its start, or since it was cut off */
	bool has_peer_with_space; /* reachable, and above its hard limit */
	struct peer_load load; /* the sum of the peers that answer */
};

/* `report` gets what the view borrows. */
void cluster_view_read(const char *runtime_directory, uint64_t now_ms,
    struct buffer *report, struct cluster_view *out);

#endif
