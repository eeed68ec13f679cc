/*
 * frame_route - refuses the binary protocol's requests for the keys of other
 * shards (frontend/core/session/routing.h).
 */
#ifndef FRONTEND_BINARY_FRAME_ROUTE_H
#define FRONTEND_BINARY_FRAME_ROUTE_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "frontend/core/worker/request.h"

struct frame_request;
struct front;
struct session;

/* Call after parsing, so that a redirect does not wait for a majority. */
void frame_route_prepare(struct front *front, const struct frame_request *asked,
    struct request *request);

/*
 * Returns ANSWER_DONE if this shard serves the request. Otherwise the request
 * waits, or has its reply. Call after the permission check.
 */
enum answer frame_route_check(struct session *session,
    const struct frame_request *asked, struct request *request);

/*
 * Writes the reply `moved` for the slot that the message of a STATUS_MOVED
 * names. Writes `unavailable` and returns false if the owner is not known.
 */
bool frame_route_redirect(struct front *front, uint8_t opcode, uint64_t id,
    const char *message, struct buffer *out);

#endif
