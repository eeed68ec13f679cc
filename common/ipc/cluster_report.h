/*
 * cluster_report - the state of the cluster as this node's replicator sees it,
 * for local processes that may not send requests.
 *
 * The report is a file in the runtime directory. It holds the JSON object of
 * replicator/membership/node_report.h, and is rewritten once a second.
 */
#ifndef COMMON_IPC_CLUSTER_REPORT_H
#define COMMON_IPC_CLUSTER_REPORT_H

#define CLUSTER_REPORT_NAME "cluster.json"
#define CLUSTER_REPORT_BYTES_MAX (1u << 18)

/* A report older than this is stale. */
#define CLUSTER_REPORT_FRESH_MS 10000u

/* A member whose "lag_ms" is at most this has caught up. */
#define CLUSTER_CURRENT_LAG_MS 1000

/*
 * A member whose "store_lag_ms" is above this can vote, but as the leader it
 * would keep all writes waiting.
 */
#define CLUSTER_STORE_LAG_MS_MAX 2000

/* The warning for "limits_differ"; takes the member's name and this node's. */
#define CLUSTER_LIMITS_DIFFER                                    \
	"%s is configured with other size limits than %s: make " \
	"limits.maxmemory, "                                     \
	"limits.maxmemory_policy and limits.database_sizes equal on all nodes"

#endif
