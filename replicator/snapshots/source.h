/*
 * source - chooses the member to fetch a snapshot from.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_SNAPSHOTS_SOURCE_H
#define REPLICATOR_SNAPSHOTS_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct replicator_member;

/* Returns true for a member at another site, by its round-trip time. */
bool source_is_distant(const struct replicator_member *member);

/*
 * Returns a different live member on each attempt, skipping those whose store
 * is known to be corrupt or wrong. The leader is first, but near members
 * precede a distant one. Returns 0 if there is none. A node that lags far
 * behind may not know the leader as a member yet.
 */
uint64_t source_pick(const struct replicator_member *members, size_t count,
    uint64_t leader, unsigned attempt);

#endif
