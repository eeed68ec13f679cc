/* cluster_voters - counts the voters in the replicator's status. */
#ifndef COMMON_PROTOCOLS_STATUS_CLUSTER_VOTERS_H
#define COMMON_PROTOCOLS_STATUS_CLUSTER_VOTERS_H

#include <stdbool.h>

#include <jansson.h>

struct voters {
	size_t count;
	size_t up;
	size_t with_room; /* of those that are up: on their disks */
	size_t majority;
	size_t needed; /* to have a write: the majority, or more if so set */
};

struct voters cluster_count_voters(const json_t *status);

/*
 * Whether the cluster would take a write now: there is a leader, and nodes that
 * are up and have room on their disks are enough to agree.
 */
bool cluster_takes_writes(const json_t *status);

bool cluster_is_voter(const json_t *status, const json_t *member);

/*
 * Returns true if this node may send clients to the member. A non-voter may be
 * far away, so only non-voters name it.
 */
bool cluster_advertises(const json_t *status, const json_t *member);

#endif
