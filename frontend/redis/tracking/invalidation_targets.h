/*
 * invalidation_targets - the clients that receive invalidation messages.
 *
 * A client receives them for keys that it has read itself, or for another
 * client that redirects to it (CLIENT TRACKING ON REDIRECT). That client may be
 * on any worker of the node.
 *
 * Invalidations for other workers go through
 * frontend/core/messaging/messages.h.
 *
 * Threads    All on the loop's thread.
 * Limits     Up to INVALIDATION_BYTES_MAX of output may be pending for one
 *            client. Beyond that it gets a single invalidation of all keys, as
 *            soon as there is room.
 */
#ifndef FRONTEND_REDIS_TRACKING_INVALIDATION_TARGETS_H
#define FRONTEND_REDIS_TRACKING_INVALIDATION_TARGETS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define INVALIDATION_BYTES_MAX ((size_t)1 << 20)

struct front;
struct message;
struct resp;

struct invalidation_targets {
	struct front *front;
	unsigned worker; /* the number of this one */
	TAILQ_HEAD(, resp) for_others; /* redirect targets */
	struct buffer event; /* the one being built */
};

void invalidation_targets_init(
    struct invalidation_targets *targets, struct front *front, unsigned worker);
void invalidation_targets_deinit(struct invalidation_targets *targets);

/* Invalidates a key that the client has read itself, or all keys if NULL. */
void invalidation_targets_push(struct invalidation_targets *targets,
    struct resp *target, const struct slice *key);

/* Marks a client of this worker as a redirect target. */
void invalidation_targets_mark(
    struct invalidation_targets *targets, struct resp *target);

/*
 * Does that for the client with this ID. Returns false if it is not on this
 * worker.
 */
bool
invalidation_targets_add(struct invalidation_targets *targets, uint64_t number);

/*
 * Like invalidation_targets_push(), for the redirect target of client `from`.
 * Returns false if the target has disconnected. If it was on another worker,
 * invalidation_targets_on_message() may report that later instead.
 */
bool invalidation_targets_push_other(struct invalidation_targets *targets,
    uint64_t target, uint64_t from, const struct slice *key);

/*
 * Appends the full invalidation that waits for room in the client's output, if
 * there is one. Call at most once for each reply.
 */
void invalidation_targets_flush(
    struct invalidation_targets *targets, struct resp *target);

/*
 * Sends a redirect target's invalidations at once, so that they leave this
 * worker before the replies of this loop iteration.
 */
void invalidation_targets_flush_other(
    struct invalidation_targets *targets, uint64_t target);

/* Notifies the client that its redirect target `gone` has disconnected. */
void invalidation_targets_push_broken(
    struct invalidation_targets *targets, struct resp *target, uint64_t gone);

/* The connection ends. */
void invalidation_targets_forget(
    struct invalidation_targets *targets, struct resp *target);

/* Resumes invalidations after the client has read its pending output. */
void invalidation_targets_resume(
    struct invalidation_targets *targets, struct resp *target);

/*
 * Handles another worker's message for a client of this one. Returns false if
 * the message reports that the client's redirect target, *gone, has
 * disconnected.
 */
bool invalidation_targets_on_message(struct invalidation_targets *targets,
    const struct message *message, uint64_t *gone);

#endif
