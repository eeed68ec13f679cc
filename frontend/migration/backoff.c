#include "frontend/migration/backoff.h"

#include <poll.h>
#include <stddef.h>

bool
backoff_next(struct backoff *backoff, struct error *err)
{
	uint32_t ms =
	    backoff->delay_ms == 0 ? BACKOFF_FIRST_MS : 2 * backoff->delay_ms;

	if (backoff->total_ms >= BACKOFF_TOTAL_MS_MAX) {
		(void)error_wrap(err, "gave up after %u minutes of retries",
		    BACKOFF_TOTAL_MS_MAX / 60000);
		return false;
	}
	backoff->delay_ms =
	    ms < BACKOFF_DELAY_MS_MAX ? ms : BACKOFF_DELAY_MS_MAX;
	backoff->total_ms += backoff->delay_ms;
	return true;
}

bool
backoff_wait(struct backoff *backoff, struct error *err)
{
	if (!backoff_next(backoff, err))
		return false;
	poll(NULL, 0, (int)backoff->delay_ms);
	return true;
}
