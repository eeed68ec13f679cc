#include "storaged/service/linger.h"

#include <stdbool.h>

#include "common/base/arithmetic.h"

/* A shorter sync is over before a frontend could send again. */
#define SYNC_NS_MIN 500000U

#define DELAY_DIVISOR 3U
#define DELAY_NS_MAX 2000000U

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
    struct linger *linger, uint64_t took_ns, uint64_t cpu_ns, uint64_t now_ns)
{
	uint64_t sync_ns = u64_excess(took_ns, cpu_ns);
	/* Where applying is the bottleneck, any pause costs throughput. */
	bool is_mostly_sync = sync_ns >= SYNC_NS_MIN && sync_ns > 3 * cpu_ns;

	linger->awaited.count = 0;
	if (is_mostly_sync)
		linger->awaited = linger->arrived;
	linger->arrived.count = 0;
	linger->end_ns =
	    now_ns + u64_min(sync_ns / DELAY_DIVISOR, DELAY_NS_MAX);
}

uint64_t
linger_delay_ns(const struct linger *linger, uint64_t now_ns)
{
	return linger->awaited.count > 0 ? u64_excess(linger->end_ns, now_ns)
					 : 0;
}
