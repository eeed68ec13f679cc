/*
 * backoff - the delays between the retries of a failed operation, and their
 * limit.
 */
#ifndef FRONTEND_MIGRATION_BACKOFF_H
#define FRONTEND_MIGRATION_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

#define BACKOFF_FIRST_MS 50u
#define BACKOFF_DELAY_MS_MAX 2000u
#define BACKOFF_TOTAL_MS_MAX 3600000u

/* Zeroed before the first failure, and again after a success. */
struct backoff {
	uint32_t delay_ms; /* before the next retry */
	uint32_t total_ms;
};

/*
 * Doubles the delay after the failure in `err`. Once the delays add up to the
 * limit, adds that to the text of `err`, and returns false.
 */
bool backoff_next(struct backoff *backoff, struct error *err);

/* As backoff_next(), and sleeps for the delay. */
bool backoff_wait(struct backoff *backoff, struct error *err);

#endif
