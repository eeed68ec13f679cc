/*
 * pubsub_message - pub/sub traffic between the clients of different nodes: the
 * body of a PUBSUB.
 *
 * The bytes are specified in replicator/PROTOCOL.md.
 *
 * Ownership  The events are borrowed.
 * Threads    Pure.
 */
#ifndef REPLICATOR_PROTOCOL_PUBSUB_MESSAGE_H
#define REPLICATOR_PROTOCOL_PUBSUB_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"

struct state_coder;

enum pubsub_step {
	PUBSUB_EVENTS = 1, /* messages, and changes of subscriptions */
	PUBSUB_TABLE = 2, /* all subscriptions of the node */
	PUBSUB_ASK = 3, /* for these */
	PUBSUB_RESEND = 4, /* asks for the EVENTS from a place in the run on */
};

struct pubsub_message {
	enum pubsub_step step;
	uint32_t message_count; /* of EVENTS, as the next one, else 0 */
	uint32_t change_count;
	uint64_t run; /* the sender drew it when it started */
	uint64_t index; /* what the sender had applied; of EVENTS, else 0 */
	/* How many of both it has sent before, in this run. */
	uint64_t messages;
	uint64_t changes;
	struct slice events; /* common/pubsub/pubsub_event.h */
	/* Not encoded: when it reached this node, monotonic; 0: not known. */
	uint64_t arrived_ns;
};

/* Appends the body. */
void
pubsub_message_encode(const struct pubsub_message *message, struct buffer *out);

/* Returns false if the body is malformed. */
bool
pubsub_message_decode(struct slice body, struct pubsub_message *out) MUST_CHECK;

/* Encodes or decodes a message in a handover. */
void
pubsub_message_code(struct pubsub_message *message, struct state_coder *coder);

#endif
