/*
 * forward - batches on their way to the leader: the body of a FORWARD.
 *
 * The bytes are specified in replicator/PROTOCOL.md. What the batches hold is
 * not looked at here.
 *
 * Ownership  What is taken borrows the body.
 * Threads    Pure.
 */
#ifndef REPLICATOR_PROTOCOL_FORWARD_H
#define REPLICATOR_PROTOCOL_FORWARD_H

#include <stdbool.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Appends a batch to the body; false, and nothing is done, if it is full. */
bool forward_add(struct buffer *body, struct slice batch);

/* False for bytes that are no such body. */
bool forward_check(struct slice body) MUST_CHECK;

/* Takes a batch off the front of a body that was checked; false at its end. */
bool forward_take(struct slice *body, struct slice *batch);

#endif
