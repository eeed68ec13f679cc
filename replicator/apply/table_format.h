/*
 * table_format - decides when this node's store begins to write tables with
 * entry checksums, which releases before 0.4.0 cannot read.
 *
 * Members copy each other's tables, so the format is the cluster's. A replica's
 * store always begins with the old format, and is upgraded in three cases:
 *
 *   - The operator asks this node, and all members are up and can read it.
 *   - Another member's HELLO says that its store is upgraded.
 *   - The cluster is new: all members say that they were started outside any
 *     cluster with an empty store, and have not seen a member that was not, or
 *     that runs an old release.
 *
 * So a cluster that was created by an older release keeps the old format, and
 * its way back, also when all of its nodes are replaced. A node that finds the
 * cluster new also adds FEATURE_APPLY_V2 (new_cluster.h).
 *
 * Threads  The loop's thread.
 */
#ifndef REPLICATOR_APPLY_TABLE_FORMAT_H
#define REPLICATOR_APPLY_TABLE_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

struct ipc_request;
struct loop;
struct replicator;
struct store_requests;
struct table_format;

/*
 * Borrows all. `sink`: the path of the node's socket for writes.
 * `is_store_empty`: nothing was ever applied to the store.
 */
struct table_format *
table_format_create(struct loop *loop, struct replicator *replicator,
    struct store_requests *store, const char *sink, bool is_store_empty);

/* Call after `store` is closed. Accepts NULL. */
void table_format_close(struct table_format *format);

/*
 * Checks an operator's FORMAT request, and passes it on to the store.
 * `features` are those that the log has used.
 */
void table_format_add(struct table_format *format, struct ipc_request *request,
    struct slice payload, uint32_t features);

/* Returns true if the store of any member is known to be upgraded. */
bool table_format_is_upgraded(struct replicator *replicator);

#endif
