/*
 * vote_guard - before a server votes or campaigns, checks that its disk is not
 * an older copy, as after a machine's snapshot was restored.
 *
 * Consensus relies on the entries that a server has acknowledged. A server that
 * has unknowingly lost some can form a majority with another that never had
 * them, and drop writes that were acknowledged to clients. The other members
 * remember: each announces in its HELLO the last committed index on its disk,
 * and includes in its reply the last index that it has seen from that peer.
 *
 * After a start, a server therefore first waits briefly for the other voters.
 * It never helps elect a candidate that lacks entries that a live voter knows
 * to be committed. As long as every majority has those entries, some candidate
 * can always be elected.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_NODE_VOTE_GUARD_H
#define REPLICATOR_NODE_VOTE_GUARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replicator/log/configuration.h"

/*
 * How long after its start a server waits for voters that do not answer. A dead
 * voter must not keep the others from electing a leader.
 */
#define VOTE_GUARD_MS 1000

/* Another voter. */
struct vote_guard_peer {
	bool has_answered; /* a HELLO of this incarnation */
	bool is_up;
	uint64_t held_index; /* what is committed, and on its disk */
};

struct vote_guard {
	uint64_t now_ms;
	uint64_t started_ms;
	struct vote_guard_peer peers[CONFIGURATION_SERVERS_MAX];
	size_t count;
};

/* Returns true if a candidate whose log ends at `last_index` may be elected. */
bool vote_guard_allows(const struct vote_guard *guard, uint64_t last_index);

#endif
