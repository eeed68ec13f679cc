/*
 * transfer_target - to whom a leader hands over, as a pure function.
 *
 * All that give leadership up ask here, whatever their reason is. Members are
 * ranked by all that may make one give it up: so who gets it has no reason to
 * give it back.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_NODE_TRANSFER_TARGET_H
#define REPLICATOR_NODE_TRANSFER_TARGET_H

#include <stddef.h>
#include <stdint.h>

struct replicator_member;

/*
 * A member that lacks more gets it too late: a transfer is given up after an
 * election timeout, and nothing is proposed meanwhile.
 */
#define TRANSFER_LAG_BYTES_MAX ((uint64_t)64 << 20)

enum transfer_choice {
	TRANSFER_TO_BEST, /* of the others */
	TRANSFER_TO_BETTER, /* if it is better off than the leader */
	TRANSFER_TO_PREFERRED, /* if it is well, and has a higher priority */
};

/*
 * The id of the next leader, as the leader sees the members; 0: there is none.
 * A disk that has not answered for more than `patience_ms` hangs.
 */
uint64_t transfer_target_pick(const struct replicator_member *members,
    size_t count, unsigned patience_ms, enum transfer_choice choice);

#endif
