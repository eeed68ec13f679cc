/*
 * node_probe - looks at a node from outside its workers: at their metrics
 * segments, at /proc, at the control block, and at the store as a reader.
 *
 * Nothing here asks a worker anything or waits for one, so that a node is
 * seen also when a worker is stuck or away. What is open of the store keeps
 * unlinked files alive; node_probe_refresh(), called from a timer, lets them
 * go.
 *
 * Failure    What cannot be read is part of what was found (node_state.h).
 * Ownership  A state and what it points to belongs to the probe, until its
 *            next call.
 */
#ifndef WORKERS_EXPORTER_NODE_PROBE_H
#define WORKERS_EXPORTER_NODE_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "workers/exporter/node_state.h"

struct clock;
struct node_probe;

/* Borrowed while the probe is open, but for the descriptors. */
struct node_probe_options {
	const char *node_id;
	const char *store_id;
	const char *http_address; /* NULL: the node has no such port */
	const char *runtime_directory; /* with shard-0 below it */
	const char *data_directory;
	const struct clock *clock;
	uint32_t server_pid;
	const int *segment_fds; /* of all workers, when it is opened */
	size_t segment_count;
	const struct group_stats *groups; /* for node_state; may be NULL */
	struct slot_monitor *slots; /* likewise */
	bool has_shards; /* shards.enabled */
	uint64_t instance_id; /* of a single node; 0: unknown */
	uint64_t hold_ms; /* how long a request waits before it fails */
};

struct node_probe *node_probe_open(const struct node_probe_options *options);

/* When the certificate that clients see ends, in seconds since 1970. */
void node_probe_set_certificate_end(struct node_probe *probe, uint64_t end_s);

/* Replaces the `hold_ms` of the options. */
void node_probe_set_hold(struct node_probe *probe, uint64_t hold_ms);

/* Looks at everything now. */
const struct node_state *node_probe_look(struct node_probe *probe);

/*
 * Moves on to the current view, so that the files of older ones can go, and
 * the history and an outage on to now; about once a second.
 */
void node_probe_refresh(struct node_probe *probe);

/* NULL is allowed. */
void node_probe_close(struct node_probe *probe);

#endif
