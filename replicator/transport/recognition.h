/*
 * recognition - decides which process is a member, when a copy of its data
 * directory runs too. Private to replicator/transport.
 *
 * Both have the member's ids, and differ only in their incarnation. A node
 * *recognizes* one process for each member, and sends PINGs only to that one.
 * Two nodes of a cluster exchange other messages only if each recognizes the
 * other. README.md, "Copies", has the rules.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_TRANSPORT_RECOGNITION_H
#define REPLICATOR_TRANSPORT_RECOGNITION_H

#include "replicator/protocol/envelope.h"

enum recognition {
	RECOGNITION_DIALED, /* the process answers at the member's address */
	RECOGNITION_MOVED, /* no other process of the member is reachable */
	RECOGNITION_PENDING, /* this node has only just begun to dial */
	RECOGNITION_UNDECIDED, /* the recognized process may have just died */
	RECOGNITION_COPY, /* another process is the member */
};

/* This node's connections with one member. An incarnation of 0 is none. */
struct recognition_view {
	bool is_peer; /* this node dials the member */
	uint64_t answering; /* the incarnation at the dialed address */
	uint64_t dialing; /* the incarnation that was recognized as moved */
	bool is_silent; /* the first of these two that is set */
	uint64_t tick_count; /* since this node's start */
};

/* Returns true if this node has a cluster, and the sender has the same. */
bool recognition_applies(
    const struct envelope *self, const struct envelope *envelope);

/* Classifies a process that has dialed this node with the member's id. */
enum recognition recognition_classify(
    const struct recognition_view *member, uint64_t incarnation);

#endif
