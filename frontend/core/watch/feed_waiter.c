#include "frontend/core/watch/feed_waiter.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/feed/feed_reader.h"
#include "common/loop/loop.h"

/* Owned and freed by the thread. */
struct feed_waiter {
	struct feed *feed;
	pthread_mutex_t mutex; /* guards the next one */
	struct loop_wake *wake; /* the loop's; NULL: the owner has closed it */
};

/* Wakes the loop. Returns false if the owner has closed the waiter. */
static bool
tell(struct feed_waiter *waiter)
{
	bool is_heard;

	pthread_mutex_lock(&waiter->mutex);
	is_heard = waiter->wake != NULL;
	if (is_heard)
		loop_wake_send(waiter->wake);
	pthread_mutex_unlock(&waiter->mutex);
	return is_heard;
}

static void *
waiter_main(void *argument)
{
	struct feed_waiter *waiter = argument;
	uint32_t seen = 0;

	(void)pthread_setname_np(pthread_self(), "feed");
	do
		feed_wait(waiter->feed, &seen);
	while (tell(waiter));
	feed_close(waiter->feed);
	CHECK(pthread_mutex_destroy(&waiter->mutex) == 0);
	mem_free(waiter);
	return NULL;
}

struct feed_waiter *
feed_waiter_create(struct loop *loop, struct feed *feed,
    void (*on_changes)(void *context), void *context)
{
	struct feed_waiter *waiter = mem_new(sizeof(*waiter));
	pthread_t thread;

	waiter->feed = feed;
	waiter->wake = loop_wake_create(loop, on_changes, context);
	CHECK(pthread_mutex_init(&waiter->mutex, NULL) == 0);
	CHECK(pthread_create(&thread, NULL, waiter_main, waiter) == 0);
	CHECK(pthread_detach(thread) == 0);
	return waiter;
}

void
feed_waiter_close(struct feed_waiter *waiter)
{
	struct loop_wake *wake;

	if (waiter == NULL)
		return;
	pthread_mutex_lock(&waiter->mutex);
	wake = waiter->wake;
	waiter->wake = NULL;
	/* From here on it may be freed. */
	pthread_mutex_unlock(&waiter->mutex);
	loop_wake_close(wake);
}
