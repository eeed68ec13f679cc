/* move_checks - what must hold before the first move of a plan begins. */
#ifndef KVCTL_SHARD_MOVE_CHECKS_H
#define KVCTL_SHARD_MOVE_CHECKS_H

#include "kvctl/shard/deployment.h"
#include "kvctl/shard/move_plan.h"
#include "kvctl/shard/move_sizes.h"

/*
 * Sets the estimates of the moves. Measures the sources that `sizes` lacks.
 * Fails, and prints why, if a shard of a move is not up.
 */
enum exit_code move_checks_estimate(const struct deployment *deployment,
    struct move_sizes *sizes, struct move_plan *plan);

/* Changes nothing. Fails, and prints why, if a move should not begin. */
enum exit_code move_checks_run(const struct kvctl *kvctl,
    const struct deployment *deployment, const struct move_plan *plan);

#endif
