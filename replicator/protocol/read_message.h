/*
 * read_message - how nodes find out up to which index a read must see: the
 * body of a READ.
 *
 * The bytes are specified in replicator/PROTOCOL.md.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_PROTOCOL_READ_MESSAGE_H
#define REPLICATOR_PROTOCOL_READ_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"

enum read_step {
	READ_ASK = 1, /* to the leader: up to where? */
	READ_ROUND = 2, /* from the leader: do you still follow? */
	READ_CONFIRM = 3, /* from a voter: so I do */
	READ_INDEX = 4, /* from the leader: up to here */
	READ_ASK_LEASED = 5, /* to the leader: up to where, by its lease? */
};

struct read_message {
	enum read_step step;
	uint64_t term; /* of ROUND and CONFIRM, else 0 */
	uint64_t number; /* of the question, or of the round */
	uint64_t index; /* of INDEX, else 0 */
};

/* Appends the body. */
void
read_message_encode(const struct read_message *message, struct buffer *out);

/* False for bytes that are no such body. */
bool
read_message_decode(struct slice body, struct read_message *out) MUST_CHECK;

#endif
