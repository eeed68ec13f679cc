/*
 * hearers - the clients that receive invalidation messages. A client receives
 * them for keys that it has read itself, or for another client that redirects
 * to it (CLIENT TRACKING ON REDIRECT). That client may be on any worker of the
 * node.
 *
 * Invalidations for other workers go through
 * frontend/core/messaging/messages.h.
 *
 * Threads    All on the loop's thread.
 * Limits     Up to HEARER_BYTES_MAX of output may be pending for one client.
 *            Beyond that it gets a single invalidation of all keys, as soon as
 *            there is room.
 */
#ifndef FRONTEND_REDIS_TRACKING_HEARERS_H
#define FRONTEND_REDIS_TRACKING_HEARERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define HEARER_BYTES_MAX ((size_t)1 << 20)

struct front;
struct message;
struct resp;

struct hearers {
	struct front *front;
	unsigned worker; /* the number of this one */
	TAILQ_HEAD(, resp) for_others; /* redirect targets */
	struct buffer event; /* the one being built */
};

void
hearers_init(struct hearers *hearers, struct front *front, unsigned worker);
void hearers_deinit(struct hearers *hearers);

/* Invalidates a key that the client has read itself, or all keys if NULL. */
void hearers_tell(
    struct hearers *hearers, struct resp *hearer, const struct slice *key);

/*
 * Marks a client as a redirect target. Returns false if it is not on this
 * worker.
 */
bool hearers_add(struct hearers *hearers, uint64_t number);

/*
 * Like hearers_tell(), for the redirect target of client `from`. Returns false
 * if the target has disconnected. If it was on another worker, hearers_hear()
 * may report that later instead.
 */
bool hearers_tell_other(struct hearers *hearers, uint64_t hearer, uint64_t from,
    const struct slice *key);

/*
 * Appends the full invalidation that waits for room in the client's output, if
 * there is one. Call at most once for each reply.
 */
void hearers_flush(struct hearers *hearers, struct resp *hearer);

/*
 * Sends a redirect target's invalidations at once, so that they leave this
 * worker before the replies of this loop iteration.
 */
void hearers_flush_other(struct hearers *hearers, uint64_t hearer);

/* Notifies the client that its redirect target `gone` has disconnected. */
void hearers_tell_broken(
    struct hearers *hearers, struct resp *hearer, uint64_t gone);

/* The connection ends. */
void hearers_forget(struct hearers *hearers, struct resp *hearer);

/* Resumes invalidations after the client has read its pending output. */
void hearers_go_on(struct hearers *hearers, struct resp *hearer);

/*
 * Handles another worker's message for a client of this one. Returns false if
 * the message reports that the client's redirect target, *gone, has
 * disconnected.
 */
bool hearers_hear(
    struct hearers *hearers, const struct message *message, uint64_t *gone);

#endif
