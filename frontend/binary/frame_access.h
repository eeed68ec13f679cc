/*
 * frame_access - authenticates clients of the binary protocol, and authorizes
 * their requests (common/protocols/access/rights.h).
 */
#ifndef FRONTEND_BINARY_FRAME_ACCESS_H
#define FRONTEND_BINARY_FRAME_ACCESS_H

#include "frontend/core/worker/request.h"

struct frame_call;
struct identity;

/*
 * DONE: the client may, and the call has its type filter. DENIED or REPLIED: it
 * may not, or sent an AUTH, and the reply is written. WAITS: for a password to
 * be verified.
 */
enum answer
frame_access_check(struct identity *identity, struct frame_call *call);

/* Writes the reply to a call whose type filter has refused a value. */
void frame_access_refuse_type(
    struct identity *identity, const struct frame_call *call);

#endif
