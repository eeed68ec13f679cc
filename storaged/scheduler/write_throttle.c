#include "storaged/scheduler/write_throttle.h"

#include "common/base/arithmetic.h"

/* One second's bytes pass at once, and no write makes the next wait longer. */
#define DEBT_SECONDS_MAX 2

void
write_throttle_update(
    struct write_throttle *throttle, uint64_t needed_bytes, uint64_t now_ms)
{
	uint64_t passed_ms = u64_min(
	    u64_excess(now_ms, throttle->updated_ms), DEBT_SECONDS_MAX * 1000);

	throttle->debt_bytes =
	    u64_excess(u64_min(throttle->debt_bytes,
			   DEBT_SECONDS_MAX * throttle->bytes_per_s),
		throttle->bytes_per_s * passed_ms / 1000);
	throttle->needed_bytes = needed_bytes;
	throttle->updated_ms = now_ms;
}

bool
write_throttle_holds(
    const struct write_throttle *throttle, int64_t headroom_bytes)
{
	return throttle->needed_bytes > 0 &&
	    headroom_bytes < (int64_t)throttle->needed_bytes &&
	    throttle->debt_bytes > throttle->bytes_per_s;
}
