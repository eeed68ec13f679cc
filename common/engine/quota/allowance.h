/* allowance - how much a full quota may grow by writes that drain a queue. */
#ifndef COMMON_ENGINE_QUOTA_ALLOWANCE_H
#define COMMON_ENGINE_QUOTA_ALLOWANCE_H

#include <stdint.h>

#include "common/base/arithmetic.h"

#define ALLOWANCE_DIVISOR 8
#define ALLOWANCE_BYTES_MIN (512u << 10)
#define ALLOWANCE_FLIGHT_DIVISOR 8

static inline uint64_t
allowance_bytes(uint64_t limit_bytes)
{
	return u64_max(limit_bytes / ALLOWANCE_DIVISOR, ALLOWANCE_BYTES_MIN);
}

/* Returns the share of the allowance that each worker may have in flight. */
static inline uint64_t
allowance_flight_bytes(uint64_t limit_bytes)
{
	return allowance_bytes(limit_bytes) / ALLOWANCE_FLIGHT_DIVISOR;
}

#endif
