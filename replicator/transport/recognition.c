#include "replicator/transport/recognition.h"

#include <string.h>

/*
 * A copy that is already dialing must not get ahead of this node's first dials.
 * A member that has moved must still be accepted within VOTE_GUARD_MS.
 */
#define START_TICKS 2

bool
recognition_applies(
    const struct envelope *self, const struct envelope *envelope)
{
	return cluster_id_is_set(envelope->cluster_id) &&
	    memcmp(envelope->cluster_id, self->cluster_id, CLUSTER_ID_BYTES) ==
	    0;
}

enum recognition
recognition_classify(
    const struct recognition_view *member, uint64_t incarnation)
{
	enum recognition other =
	    member->is_silent ? RECOGNITION_UNDECIDED : RECOGNITION_COPY;

	if (member->answering != 0)
		return member->answering == incarnation ? RECOGNITION_DIALED
							: other;
	if (member->is_peer && member->tick_count < START_TICKS)
		return RECOGNITION_PENDING;
	/* The original may be behind a firewall that is open in one way. */
	return member->dialing == 0 || member->dialing == incarnation
	    ? RECOGNITION_MOVED
	    : other;
}
