/*
 * leader_preference - when a leader hands over to a voter with a higher
 * priority.
 *
 * It waits until such a voter has been available without a break. Each handover
 * doubles the next wait, so a voter that keeps failing as the leader is tried
 * less and less often.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_NODE_LEADER_PREFERENCE_H
#define REPLICATOR_NODE_LEADER_PREFERENCE_H

#include <stdbool.h>
#include <stdint.h>

#define PREFERENCE_WAIT_MS 10000
#define PREFERENCE_DOUBLINGS_MAX 7
/* After this long without a handover, the wait is the shortest again. */
#define PREFERENCE_RESET_MS 3600000

/* Zeroed at first. */
struct leader_preference {
	bool is_waiting;
	uint64_t since_ms;
	uint64_t handed_ms;
	unsigned doublings;
};

/*
 * Call at each tick. `has_target`: this node leads, and a preferred voter could
 * take over. Returns true if it should hand over now.
 */
bool leader_preference_is_due(
    struct leader_preference *preference, bool has_target, uint64_t now_ms);

#endif
