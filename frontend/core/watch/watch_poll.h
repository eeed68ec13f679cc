/*
 * watch_poll - collects one reply of a long poll: the events after a cursor, or
 * else the current cursor at a timeout. It serves `GET /-/watch?wait=` and
 * KV.WATCH.
 *
 * A reply without events proves that the node is current, so at the timeout a
 * node without a quorum takes until its watcher ends.
 *
 * While other keys change, the client's cursor would drop out of the history,
 * and a lost connection would cause a gap. So the poll then ends early, with
 * only a newer cursor.
 *
 * Limits     A reply ends at the first group boundary after `count_max` events
 *            or WATCH_POLL_BYTES_MAX. After WATCH_POLL_VALUES_BYTES_MAX, the
 *            rest of that group has no values.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_POLL_H
#define FRONTEND_CORE_WATCH_WATCH_POLL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "frontend/core/watch/watch.h"

#define WATCH_POLL_BYTES_MAX (1u << 20)
#define WATCH_POLL_VALUES_BYTES_MAX (4u << 20)
#define WATCH_POLL_COUNT_MAX 1000u
#define WATCH_POLL_FOREVER UINT64_MAX

struct loop;

struct watch_poll {
	/* The owner sets these before watch_poll_start(). */
	struct watcher *watcher; /* borrowed; must call watch_poll_continue() */
	unsigned count_max;
	uint64_t client_sequence; /* of the request's cursor; 0: it had none */
	/* Encodes an event; a WATCH_CURSOR only if it ends a group. */
	void (*append)(
	    void *context, const struct watch_event *event, struct buffer *out);
	/* The reply is ready. The owner must close the watcher and the poll. */
	void (*on_done)(void *context);
	void *context;

	/* The reply. It has failed if it has an `end`, and no events. */
	struct buffer body;
	unsigned count; /* of the events in it */
	struct buffer cursor; /* the last one, as text; empty: none yet */
	enum watch_end end;

	struct loop_timer *timer;
	bool is_due;
	bool is_in_group;
	bool is_loading;
};

void
watch_poll_start(struct watch_poll *poll, struct loop *loop, uint64_t wait_ms);

/* Takes the watcher's events. Returns true if it has called on_done. */
bool watch_poll_continue(struct watch_poll *poll);

/* Makes the timeout pass now. It does not call on_done itself. */
void watch_poll_time_out(struct watch_poll *poll);

/* Accepts a zeroed poll, and leaves one. */
void watch_poll_deinit(struct watch_poll *poll);

#endif
