/*
 * store_age - estimates when a store without a record was created.
 */
#ifndef WORKERS_LAUNCHER_STORE_AGE_H
#define WORKERS_LAUNCHER_STORE_AGE_H

#include <stdint.h>

/*
 * Returns the earliest known time at which the store existed, in nanoseconds
 * since 1970. A copy has later modification times, so the times of the writes
 * inside the store count too.
 */
int64_t store_age_find_start_ns(const char *store);

#endif
