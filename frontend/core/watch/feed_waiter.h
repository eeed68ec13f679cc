/*
 * feed_waiter - a thread that waits for the change feed, and wakes the loop.
 *
 * A wait takes up to a second, and cannot be interrupted. So closing the waiter
 * does not join the thread, which owns all that it needs and exits soon after.
 */
#ifndef FRONTEND_CORE_WATCH_FEED_WAITER_H
#define FRONTEND_CORE_WATCH_FEED_WAITER_H

struct feed;
struct feed_waiter;
struct loop;

/*
 * Takes the feed, which the loop may read meanwhile. on_changes() comes on the
 * loop when there may be something new, and once a second at least.
 */
struct feed_waiter *feed_waiter_create(struct loop *loop, struct feed *feed,
    void (*on_changes)(void *context), void *context);

/*
 * Stops on_changes() and releases the feed, whose readers must be closed.
 * Accepts NULL.
 */
void feed_waiter_close(struct feed_waiter *waiter);

#endif
