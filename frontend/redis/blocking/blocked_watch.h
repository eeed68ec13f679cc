/*
 * blocked_watch - KV.WATCH: a long poll for changes
 * (frontend/core/watch/watch_poll.h), as a blocked command.
 *
 * The command keeps nothing between calls; its cursor is the whole state. So a
 * handover runs it again in the successor, from the cursor that it has reached.
 *
 * Limits     Those of client_memory.h and watch_poll.h.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_BLOCKING_BLOCKED_WATCH_H
#define FRONTEND_REDIS_BLOCKING_BLOCKED_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct blocked_watch;
struct buffer;

/* Ends the wait later in the event loop: as a timeout, or with an error. */
void blocked_watch_unblock(struct blocked_watch *watch, bool is_error);

/* Returns true if it waits, and has collected no events. */
bool blocked_watch_is_parked(const struct blocked_watch *watch);

/* Appends the command that continues the wait. Returns when that began. */
uint64_t
blocked_watch_write_request(struct blocked_watch *watch, struct buffer *out);

/* Frees it without a reply. Accepts NULL. */
void blocked_watch_close(struct blocked_watch *watch);

#endif
