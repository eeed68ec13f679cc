/*
 * quorum_refusal - the error for a write to a node that has fewer voters than
 * cluster.quorum_size. The text names the commands that form the cluster.
 *
 * Threads  Pure.
 */
#ifndef CONFIG_QUORUM_REFUSAL_H
#define CONFIG_QUORUM_REFUSAL_H

#include <stddef.h>

#include "common/base/status.h"

struct peers;

/*
 * Sets and returns NOT_LEADER, so that a frontend does not retry the write.
 * `voter_count` is 0 before `kvctl cluster found`. The text names as many of
 * the `missing` nodes as fit.
 */
enum status quorum_refusal_set(size_t quorum_size, size_t voter_count,
    const struct peers *missing, struct error *err);

#endif
