/*
 * move_run - starts the moves of a plan, one after the other, and watches each
 * to the end of its purge. The shards do the work, so a move that has begun
 * continues without kvctl.
 */
#ifndef KVCTL_SHARD_MOVE_RUN_H
#define KVCTL_SHARD_MOVE_RUN_H

#include "kvctl/shard/deployment.h"
#include "kvctl/shard/move_plan.h"

/*
 * Needs each link's `move` as of the plan. Prints any failure, and returns
 * EXIT_REFUSED for a move that was cancelled, or EXIT_OUTCOME_UNKNOWN for one
 * that may continue.
 */
enum exit_code move_run_plan(const struct kvctl *kvctl,
    struct deployment *deployment, const struct move_plan *plan);

#endif
