/*
 * relay - forwards published messages to the other nodes, and theirs to this
 * node's workers.
 *
 * Workers connect to the relay's socket (common/pubsub/pubsub_event.h), and
 * receive the messages and subscription counts of other nodes. Other nodes
 * receive this node's in PUBSUB frames (replicator/PROTOCOL.md). A message
 * carries the sender's applied index, and is delivered once the receiver has
 * applied that index. A subscriber that is notified of a write can therefore
 * read it.
 *
 * Failure  None: losses are counted. A node that is silent for RELAY_SILENCE_MS
 *          has no subscriptions until its next message.
 * Threads  All on the loop's thread.
 * Limits   Buffers INBOX_BYTES_MAX from each other node,
 *          RELAY_WAITING_BYTES_MAX to each, and PUBSUB_WAITING_BYTES_MAX to
 *          each worker. Keeps OUTBOX_BYTES_MAX for resending.
 */
#ifndef REPLICATOR_PUBSUB_RELAY_H
#define REPLICATOR_PUBSUB_RELAY_H

#include <stdint.h>

#include "common/base/failure_timeout.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define RELAY_SILENCE_MS failure_timeout(SILENCE_OF_MEMBER, 2500)
/* A message of the largest size, and 8 MiB of other messages. */
#define RELAY_WAITING_BYTES_MAX ((size_t)24 << 20)

struct applier;
struct handover_end;
struct loop;
struct relay;
struct replicator;

struct relay_options {
	struct replicator *replicator;
	struct applier *applier;
	const char *runtime_directory;
};

/* BUSY where another one listens. */
enum status relay_create(struct loop *loop, const struct relay_options *options,
    struct relay **out, struct error *err) MUST_CHECK;

/* Begins to relay. Call either this, or relay_adopt(). */
void relay_start(struct relay *relay);

/* Continues where the previous replicator's relay has stopped, if it can. */
void relay_adopt(struct relay *relay, const struct handover_end *predecessor);

/* Call directly before relay_close(). Accepts NULL, and a closed end. */
void relay_pass(struct relay *relay, const struct handover_end *successor);

/* A PUBSUB of another member. */
void relay_receive(struct relay *relay, uint64_t from, struct slice body);

/* Behind the replicator and the applier. NULL is allowed. */
void relay_close(struct relay *relay);

#endif
