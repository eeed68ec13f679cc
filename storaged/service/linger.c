#include "storaged/service/linger.h"

#include "common/base/arithmetic.h"

/* A shorter sync is over before a frontend could send again. */
#define SYNC_NS_MIN 500000U

#define DELAY_DIVISOR 3U
#define DELAY_NS_MAX 2000000U

/* Frontends take about this long for a reply and its client's next request. */
#define NS_PER_COMMAND 25000U

bool
linger_is_active(const struct linger *linger)
{
	return linger->sync_ns >= SYNC_NS_MIN;
}

void
linger_add(struct linger *linger, uint64_t writer)
{
	struct linger_writers *awaited = &linger->awaited;

	if (linger->arrived.count < LINGER_WRITERS_MAX)
		linger->arrived.ids[linger->arrived.count++] = writer;
	for (size_t i = 0; i < awaited->count; i++)
		if (awaited->ids[i] == writer)
			awaited->ids[i] = awaited->ids[--awaited->count];
}

void
linger_end_group(
    struct linger *linger, uint64_t took_ns, uint64_t commands, uint64_t now_ns)
{
	uint64_t delay_ns;

	/* The estimate rises slowly, since a group may have been preempted. */
	linger->sync_ns = linger->sync_ns == 0
	    ? took_ns
	    : u64_min(took_ns, linger->sync_ns + linger->sync_ns / 4);
	delay_ns = u64_min(linger->sync_ns / DELAY_DIVISOR, DELAY_NS_MAX);
	linger->awaited.count = 0;
	/* The writers of a larger group would not be back in time. */
	if (linger_is_active(linger) && commands * NS_PER_COMMAND < delay_ns)
		linger->awaited = linger->arrived;
	linger->arrived.count = 0;
	linger->end_ns = now_ns + delay_ns;
}

uint64_t
linger_delay_ns(const struct linger *linger, uint64_t now_ns)
{
	return linger->awaited.count > 0 ? u64_excess(linger->end_ns, now_ns)
					 : 0;
}
