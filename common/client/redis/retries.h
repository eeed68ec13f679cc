/*
 * retries - the delays between the retries of a failed operation, and their
 * limit.
 */
#ifndef COMMON_CLIENT_REDIS_RETRIES_H
#define COMMON_CLIENT_REDIS_RETRIES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

#define RETRIES_FIRST_MS 50u
#define RETRIES_DELAY_MS_MAX 2000u
/* The limit of a live import, and of an AOF. */
#define RETRIES_LONG_MS 3600000u

/* Zeroed before the first failure, and again after a success. */
struct retries {
	uint32_t delay_ms; /* before the next retry */
	uint64_t failed_ms; /* the time of the first failure */
};

/*
 * Doubles the delay after the failure in `err`. Returns false, and says so in
 * `err`, if the first failure was more than `limit_ms` ago.
 */
bool retries_next(struct retries *retries, uint64_t now_ms, uint64_t limit_ms,
    struct error *err);

/* As retries_next() at the current time, and sleeps for the delay. */
bool
retries_wait(struct retries *retries, uint64_t limit_ms, struct error *err);

#endif
