#include "replicator/transport/recognition.h"

#include <string.h>

#include "replicator/transport/tcp_transport_private.h"

/*
 * A copy that is already dialing must not get ahead of this node's first dials.
 * A member that has moved must still be heard within VOTE_GUARD_MS.
 */
#define START_TICKS 2

bool
recognition_applies(
    const struct transport *transport, const struct envelope *envelope)
{
	return cluster_id_is_set(envelope->cluster_id) &&
	    memcmp(envelope->cluster_id, transport->self.cluster_id,
		CLUSTER_ID_BYTES) == 0;
}

static const struct outbound *
find_peer(const struct transport *transport, uint64_t id)
{
	for (size_t i = 0; i < TRANSPORT_PEERS_MAX; i++)
		if (transport->peers[i] != NULL &&
		    outbound_id(transport->peers[i]) == id)
			return transport->peers[i];
	return NULL;
}

enum recognition
recognition_classify(
    const struct transport *transport, uint64_t id, uint64_t incarnation)
{
	const struct outbound *peer = find_peer(transport, id);
	uint64_t known = peer != NULL ? outbound_incarnation(peer) : 0;

	/* A copy may list its own original under the name of another peer. */
	if (id == transport->self.sender &&
	    incarnation != transport->self.incarnation)
		return RECOGNITION_COPY;
	if (known != 0)
		return known == incarnation ? RECOGNITION_DIALED
					    : RECOGNITION_COPY;
	if (peer != NULL && transport->tick_count < START_TICKS)
		return RECOGNITION_PENDING;
	/* The original may be behind a firewall that is open in one way. */
	known = inbound_incarnation(&transport->inbounds, id);
	return known == 0 || known == incarnation ? RECOGNITION_MOVED
						  : RECOGNITION_COPY;
}

void
recognition_note_copy(
    struct transport *transport, const char *peer, const char *address)
{
	if (transport->is_copy)
		return;
	transport->is_copy = true;
	log_event(LOG_ERROR, "member_is_copy",
	    "peer=%s address=%s text=\"that peer is connected to another node "
	    "with this node's id, so this data directory is a copy, and stays "
	    "out of that cluster. To move a member, stop its original, and "
	    "then restart this node\"",
	    peer, address);
}
