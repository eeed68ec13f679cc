/*
 * live_group - finds the sources of a live import, and the names of their marks
 * and spools.
 *
 * Each shard of a Redis Cluster is an import of its own, restricted to its
 * slots. Its mark has the fingerprint of the layout in its name, so it survives
 * a failover, but not resharding.
 */
#ifndef FRONTEND_KVCTL_LIVE_LIVE_GROUP_H
#define FRONTEND_KVCTL_LIVE_LIVE_GROUP_H

#include "common/base/status.h"

struct live_group;
struct live_import;

/*
 * Makes group->imports from a pattern that has only the options. If the server
 * at group->address is unreachable, uses the layout that an earlier run saved.
 */
enum status live_group_discover(struct live_group *group,
    const struct live_import *pattern, struct error *err) MUST_CHECK;

/* Creates the directory of a cluster's spools, and saves the layout there. */
enum status
live_group_save(struct live_group *group, struct error *err) MUST_CHECK;

/* Deletes those again, after the spools. */
void live_group_remove(struct live_group *group);

/*
 * If the node has no mark for this address, but one of a source with the same
 * replication history, continues that import. Needs live->nodes.
 */
enum status
live_group_adopt(struct live_import *live, struct error *err) MUST_CHECK;

/* Returns INVALID if a master reports that slots have moved or are moving. */
enum status
live_group_check_layout(struct live_group *group, struct error *err) MUST_CHECK;

#endif
