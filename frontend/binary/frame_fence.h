/*
 * frame_fence - the operations by which kvctl lists and changes the fences of a
 * migration (common/engine/command/fence.h).
 *
 * A user sees and changes only the fences whose keys it may delete.
 */
#ifndef FRONTEND_BINARY_FRAME_FENCE_H
#define FRONTEND_BINARY_FRAME_FENCE_H

#include "frontend/binary/frame_call.h"

struct session;

/* Answers FENCES, FENCE or IMPORT_SOURCE. */
enum answer frame_fence_run(struct session *session, struct frame_call *call);

#endif
