/*
 * moment - the system's monotonic time, for programs that block on it. Clients
 * have no other clock.
 */
#ifndef COMMON_CLIENT_MOMENT_H
#define COMMON_CLIENT_MOMENT_H

#include <stdint.h>

#include "common/os/clock.h"

static inline uint64_t
moment_ms(void)
{
	return clock_monotonic_ms(&clock_system);
}

static inline uint64_t
moment_ns(void)
{
	return clock_monotonic_ns(&clock_system);
}

/* Returns the deadline that is `timeout_ms` from now. */
static inline uint64_t
moment_ns_after(uint64_t timeout_ms)
{
	return moment_ns() + timeout_ms * 1000000;
}

#endif
