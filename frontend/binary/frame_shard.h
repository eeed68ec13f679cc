/*
 * frame_shard - the operations by which shards and kvctl manage a deployment:
 * SHARD, PUBLISH, MOVE, SLOTS and STEP.
 *
 * Both functions expect that the user's permissions have been checked.
 */
#ifndef FRONTEND_BINARY_FRAME_SHARD_H
#define FRONTEND_BINARY_FRAME_SHARD_H

#include "frontend/binary/frame_call.h"

struct session;

/*
 * For a request in SYSTEM_DATABASE: answers SHARD and MOVE, and refuses a
 * malformed PUBLISH and any write that may not change the slot table or a move.
 * Returns ANSWER_DONE for all other requests, which are still to be answered.
 */
enum answer
frame_shard_intercept(struct session *session, struct frame_call *call);

/* Delivers the messages of a PUBLISH to the subscribers of this shard. */
enum answer
frame_shard_publish(struct session *session, struct frame_call *call);

#endif
