/*
 * key_count - how many keys there are somewhere, and how many of them expire.
 */
#ifndef COMMON_ENGINE_LSM_RECORD_KEY_COUNT_H
#define COMMON_ENGINE_LSM_RECORD_KEY_COUNT_H

#include <stdbool.h>
#include <stdint.h>

/* Keys that were looked at. */
struct key_count {
	uint64_t keys;
	uint64_t expiring; /* those among them that have a deadline */
	uint64_t ttl_ms; /* what is left to these, all together */
	bool has_field_deadlines; /* some hash may expire with its fields */
};

/* Random samples of the entries of a range. Zeroed: there are none yet. */
struct key_estimate {
	/* In all sources that overlap the range: a bound on its keys. */
	uint64_t entries;
	uint64_t drawn; /* samples, including unreadable ones */
	uint64_t samples;
	struct key_count hits; /* the samples that are live keys of the range */
	uint64_t weight; /* the sum of `entries` at each hit */
};

#endif
