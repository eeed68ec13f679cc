/*
 * downtime - the last period in which a node was stopped or suspended, in
 * milliseconds since 1970.
 *
 * A stopped node records no time, so that downtime counts from the store's last
 * write before the start.
 */
#ifndef COMMON_BASE_DOWNTIME_H
#define COMMON_BASE_DOWNTIME_H

#include <stdint.h>

/* Zeroed: none is known. */
struct downtime {
	uint64_t from_ms;
	uint64_t until_ms;
};

#endif
