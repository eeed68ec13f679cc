#include "replicator/node/agreed_clock.h"

#include "common/base/number_list.h"

uint64_t
agreed_clock(uint64_t *clocks_ms, size_t count)
{
	uint64_t own_ms = clocks_ms[0];
	uint64_t median_ms;

	number_list_sort(&(struct number_list){clocks_ms, count});
	median_ms = clocks_ms[(count - 1) / 2];
	return own_ms <= median_ms + AGREED_CLOCK_MS_MAX &&
		median_ms <= own_ms + AGREED_CLOCK_MS_MAX
	    ? own_ms
	    : median_ms;
}
