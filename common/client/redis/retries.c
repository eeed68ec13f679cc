#include "common/client/redis/retries.h"

#include <inttypes.h>
#include <stddef.h>

#include "common/base/backoff.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"

bool
retries_next(struct retries *retries, uint64_t now_ms, uint64_t limit_ms,
    struct error *err)
{
	if (retries->delay_ms == 0)
		retries->failed_ms = now_ms;
	retries->delay_ms = (uint32_t)backoff_next(
	    retries->delay_ms, RETRIES_FIRST_MS, RETRIES_DELAY_MS_MAX);
	if (now_ms - retries->failed_ms <= limit_ms)
		return true;
	(void)error_wrap(err, "gave up after %" PRIu64 " s of retries",
	    (now_ms - retries->failed_ms) / 1000);
	return false;
}

bool
retries_wait(struct retries *retries, uint64_t limit_ms, struct error *err)
{
	if (!retries_next(retries, moment_ms(), limit_ms, err))
		return false;
	sleep_ms(retries->delay_ms);
	return true;
}
