/*
 * manage - a request of kvctl's on its way to the node that can fulfil it, and
 * the answer: the bodies of MANAGE and MANAGED.
 *
 * The bytes are specified in replicator/PROTOCOL.md. What the request holds is
 * not looked at here.
 *
 * Ownership  What is decoded borrows the body.
 * Threads    Pure.
 */
#ifndef REPLICATOR_PROTOCOL_MANAGE_H
#define REPLICATOR_PROTOCOL_MANAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* Appends the body of a MANAGE. */
void manage_encode(uint64_t number, struct slice request, struct buffer *out);

/* False for bytes that are no such body. */
bool manage_decode(
    struct slice body, uint64_t *number, struct slice *request) MUST_CHECK;

struct managed {
	uint64_t number; /* of the MANAGE */
	enum status status;
	struct slice content; /* the reply; or why there is none, as text */
};

/* Appends the body of a MANAGED, with as much of the content as it takes. */
void managed_encode(const struct managed *managed, struct buffer *out);

/* False for bytes that are no such body. */
bool managed_decode(struct slice body, struct managed *out) MUST_CHECK;

#endif
