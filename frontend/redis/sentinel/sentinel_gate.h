/*
 * sentinel_gate - decides which requests the Sentinel port answers.
 *
 * A node that cannot confirm a leader must look like a Sentinel that is down:
 * a closed connection is the only outcome after which every client tries the
 * next Sentinel. Lettuce keeps the first Sentinel that completes its handshake,
 * but a health check must pass on a node that is alive. Both may send the same
 * commands, so tcp.sentinel_closes_at decides how early the connection closes.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SENTINEL_SENTINEL_GATE_H
#define FRONTEND_REDIS_SENTINEL_SENTINEL_GATE_H

#include <stdbool.h>

#include "frontend/core/store/reads.h"

struct request;
struct resp;

/*
 * Makes a command that clients send during discovery wait for a read barrier.
 * After READ_FAILS the caller closes the connection without a reply.
 */
enum read_verdict
sentinel_gate_confirm_leader(struct resp *resp, struct request *request);

/* Returns true if tcp.sentinel_anonymous exempts the command from the ACL. */
bool sentinel_gate_is_public(const struct resp *resp);

#endif
