#include "kvctl/backup/follow/follow_activity.h"

#include "common/base/backoff.h"
#include "common/os/clock.h"
#include "kvctl/cli/kvctl.h"

#define RETRY_MS_MIN 1000
#define REPEAT_MESSAGE_MS ((uint64_t)300 * 1000)

bool
follow_activity_record(struct follow_activity *activity, enum status status,
    const struct error *err)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	bool has_recovered =
	    status == STATUS_OK && activity->status != STATUS_OK;

	if (has_recovered)
		(void)kvctl_say(EXIT_DONE, "%s works again", activity->name);
	if (status != STATUS_OK &&
	    (status != activity->status ||
		now_ms >= activity->reported_ms + REPEAT_MESSAGE_MS)) {
		(void)kvctl_say(EXIT_DONE, "%s failed, and will be retried: %s",
		    activity->name, err->text);
		activity->reported_ms = now_ms;
	}
	activity->status = status;
	if (status == STATUS_OK)
		activity->delay_ms = 0;
	return has_recovered;
}

void
follow_activity_back_off(
    struct follow_activity *activity, uint64_t delay_ms_max)
{
	activity->delay_ms =
	    backoff_next(activity->delay_ms, RETRY_MS_MIN, delay_ms_max);
	activity->retry_ms =
	    clock_monotonic_ms(&clock_system) + activity->delay_ms;
}

bool
follow_activity_may_try(const struct follow_activity *activity)
{
	return clock_monotonic_ms(&clock_system) >= activity->retry_ms;
}
