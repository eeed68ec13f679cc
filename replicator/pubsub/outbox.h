/*
 * outbox - keeps the events that this node has recently sent, for a node that
 * has missed them: during a restart of its replicator, or of a connection.
 *
 * Threads  Pure.
 * Limits   OUTBOX_BYTES_MAX and one item of any size, for OUTBOX_MS.
 */
#ifndef REPLICATOR_PUBSUB_OUTBOX_H
#define REPLICATOR_PUBSUB_OUTBOX_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "replicator/protocol/pubsub_message.h"

#define OUTBOX_MS 10000u
#define OUTBOX_BYTES_MAX ((size_t)8 << 20)

struct state_coder;

struct outbox_item {
	struct pubsub_message message; /* its events follow the item */
	uint64_t sent_ms;
	STAILQ_ENTRY(outbox_item) link;
};

struct outbox {
	size_t bytes;
	/* A large item that does not count towards the limit, or NULL. */
	const struct outbox_item *exempt;
	STAILQ_HEAD(, outbox_item) items; /* the oldest first */
};

void outbox_init(struct outbox *outbox);
void outbox_deinit(struct outbox *outbox);

/* Keeps a copy of EVENTS, if it has a message or a change. */
void outbox_add(struct outbox *outbox, const struct pubsub_message *message,
    uint64_t now_ms);

/* Drops what is older than OUTBOX_MS. */
void outbox_expire(struct outbox *outbox, uint64_t now_ms);

/*
 * Returns the item that begins where a RESEND asks; all later ones follow it.
 * NULL if it is not kept any more.
 */
const struct outbox_item *
outbox_find(const struct outbox *outbox, const struct pubsub_message *request);

void outbox_code(struct outbox *outbox, struct state_coder *coder);

#endif
