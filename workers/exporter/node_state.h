/*
 * node_state - all that the exporter tells of a node, as it was at one
 * moment: a plain value, so that what is made of it is decided and tested
 * without a node.
 */
#ifndef WORKERS_EXPORTER_NODE_STATE_H
#define WORKERS_EXPORTER_NODE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/health/health_survey.h"
#include "common/engine/lsm/view/control.h"
#include "common/metrics/metrics_segment.h"
#include "common/os/archive_state.h"
#include "common/engine/quota/database_figures.h"
#include "common/store/backup_target_file.h"
#include "workers/exporter/cluster_view.h"
#include "workers/exporter/process_usage.h"
#include "workers/exporter/shard_view.h"

struct group_stats;
struct history;
struct slot_monitor;
struct view_reader;

struct node_worker {
	struct metrics_worker worker;
	struct metrics_segment *segment; /* the probe's */
	char role[METRICS_NAME_BYTES_MAX + 1]; /* "http" of "http-0" */
	const char *number; /* "0" of "http-0", "" of "exporter"; in worker */
	struct process_usage usage;
};

/* The store, as this process, a reader like the frontends, finds it. */
struct node_store {
	/* Why the control block could not be read; STATUS_OK: it could. */
	struct error control_error;
	struct control_state control;
	/* Why the view could not be opened; STATUS_OK: it could. */
	struct error view_error;
	uint64_t key_estimate;
	/* For the status page alone, which looks for imports. Borrowed. */
	struct view_reader *view;
	unsigned database_count; /* 0 if the view cannot be read */
};

/* The files of common/ipc/index_status.h. */
struct node_indexes {
	bool is_known; /* the indexer is up, and they are fresh */
	struct buffer summary;
	struct buffer metrics;
	struct buffer problem;
};

struct node_state {
	const char *version;
	const char *node_id;
	const char *store_id;
	const char *http_address; /* its host may be empty; NULL: no port */
	uint64_t now_ms; /* since 1970 */
	uint64_t certificate_end_s; /* since 1970; 0: clients see none */
	char refused_files[512]; /* their settings, one on each line */
	uint64_t backup_s; /* when the last was made, since 1970; 0: never */
	struct backup_target_list backup_targets; /* the probe's */
	struct archive_state archive; /* if the node has one */
	struct cluster_view cluster; /* if it is in one */
	struct process_usage server;
	const struct node_worker *workers;
	size_t worker_count;
	struct node_store store;
	struct health_survey requests;
	bool is_in_crash_loop;
	bool holds_requests; /* it is not ready, but none fails yet: outage.h */
	struct node_indexes indexes;
	struct shard_view shards;
	const struct database_figures *databases; /* borrowed */
	size_t database_count;
	const struct history *history; /* borrowed */
	const struct group_stats *groups; /* borrowed; NULL: not measured */
	struct slot_monitor *slots; /* likewise */
};

#endif
