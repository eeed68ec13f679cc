/*
 * recognition - decides which process is a member, when a copy of its data
 * directory runs too. Private to replicator/transport.
 *
 * Both have the member's ids, and differ only in their incarnation. A node
 * *recognizes* one process for each member, and sends PINGs only to that one.
 * Two nodes of a cluster exchange other messages only if each recognizes the
 * other. README.md, "Copies", has the rules.
 */
#ifndef REPLICATOR_TRANSPORT_RECOGNITION_H
#define REPLICATOR_TRANSPORT_RECOGNITION_H

#include "replicator/transport/transport.h"

enum recognition {
	RECOGNITION_DIALED, /* the process answers at the member's address */
	RECOGNITION_MOVED, /* no other process of the member is reachable */
	RECOGNITION_PENDING, /* this node has only just begun to dial */
	RECOGNITION_COPY, /* another process is the member */
};

/* Returns true if this node has a cluster, and the sender has the same. */
bool recognition_applies(
    const struct transport *transport, const struct envelope *envelope);

/* Classifies a process that has dialed this node as the member `id`. */
enum recognition recognition_classify(
    const struct transport *transport, uint64_t id, uint64_t incarnation);

/*
 * Records that the peer at `address` recognizes another process as this member.
 * From then on, this node talks only to members that dial it.
 */
void recognition_note_copy(
    struct transport *transport, const char *peer, const char *address);

#endif
