/*
 * log_feed - a replicated log, as it arrives by message, for the engine.
 *
 * Threads  The engine's.
 */
#ifndef STORAGED_SERVICE_LOG_FEED_H
#define STORAGED_SERVICE_LOG_FEED_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct engine;
struct engine_request;

/*
 * Applies the entries of an APPLY, which stands in the place of a batch, in
 * order, until one is refused or the reply is full. Its status is INVALID, and
 * nothing is done, if it is no APPLY. A failure is the engine's end.
 */
enum status log_feed_apply(struct engine *engine, struct engine_request *apply,
    struct error *err) MUST_CHECK;

/* Appends the reply to STATE. */
void log_feed_state(const struct engine *engine, const uint8_t store_id[16],
    struct buffer *reply);

#endif
