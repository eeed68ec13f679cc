/*
 * node_fence - lists and changes the fences of one store or shard
 * (common/engine/command/fence.h).
 *
 * Failure  As in node_link.h. INVALID: the node refuses the change.
 */
#ifndef KVCTL_MIGRATE_TARGET_NODE_FENCE_H
#define KVCTL_MIGRATE_TARGET_NODE_FENCE_H

#include "common/engine/command/fence.h"
#include "kvctl/migrate/target/node_link.h"

/* Appends the fences that the user may change, for fence_decode(). */
enum status node_fence_list(
    struct node_link *link, struct buffer *out, struct error *err) MUST_CHECK;

/*
 * Sends an action such as FRAME_FENCE_UPDATE, and returns when it applies to
 * all later writes. The fence's `open_until_ms` counts from now, unless it is 0
 * or FENCE_OPEN_FOREVER.
 */
enum status node_fence_change(struct node_link *link, int action,
    const struct fence *fence, struct error *err) MUST_CHECK;

#endif
