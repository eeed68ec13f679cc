/*
 * source - chooses the member to fetch a snapshot from.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_SNAPSHOTS_SOURCE_H
#define REPLICATOR_SNAPSHOTS_SOURCE_H

#include <stddef.h>
#include <stdint.h>

struct replicator_member;

/*
 * Returns the leader first, then a different live member on each attempt,
 * skipping those whose store is known to be corrupt or wrong. Returns 0 if
 * there is none. A node that lags far behind may not know the leader as a
 * member yet.
 */
uint64_t source_pick(const struct replicator_member *members, size_t count,
    uint64_t leader, unsigned attempt);

#endif
