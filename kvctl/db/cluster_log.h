/*
 * cluster_log - the replicated log in the data directory of a stopped cluster
 * node, as `kvctl db` passes it to storaged/inspect.
 *
 * A cluster node has no journal: the writes that are not in its tables yet are
 * in the replicated log alone.
 *
 * Ownership  The struct is the caller's, and stays in place while the data
 *            directory is open.
 */
#ifndef KVCTL_DB_CLUSTER_LOG_H
#define KVCTL_DB_CLUSTER_LOG_H

#include <stdint.h>

#include "storaged/inspect/data_folder.h"

struct cluster_log {
	struct offline_log source;
	const char *directory;
	/* After a read: entries with writes that may not be committed. */
	uint64_t unconfirmed_count;
};

/* Sets folder->log if the directory belongs to a cluster node. */
void cluster_log_attach(struct cluster_log *log, struct data_folder *folder);

/* Fails if the node could not open its log. OK without a cluster. */
enum status
cluster_log_verify(const char *directory, struct error *err) MUST_CHECK;

#endif
