/*
 * follow_activity - something that kvctl backup follow retries, and whose
 * failure it logs only when it begins, changes or has lasted for minutes.
 */
#ifndef KVCTL_BACKUP_FOLLOW_FOLLOW_ACTIVITY_H
#define KVCTL_BACKUP_FOLLOW_FOLLOW_ACTIVITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

/* The longest delay before a step that costs little is tried again. */
#define FOLLOW_QUICK_RETRY_MS_MAX 8000

struct follow_activity {
	const char *name;
	enum status status; /* of the last attempt */
	uint64_t reported_ms;
	uint64_t delay_ms;
	uint64_t retry_ms; /* no attempt before then */
};

/* Returns true if the activity has recovered from a failure. */
bool follow_activity_record(struct follow_activity *activity,
    enum status status, const struct error *err);

/* Doubles the delay before the next attempt. */
void follow_activity_back_off(
    struct follow_activity *activity, uint64_t delay_ms_max);

bool follow_activity_may_try(const struct follow_activity *activity);

#endif
