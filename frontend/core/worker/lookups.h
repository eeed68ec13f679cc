/*
 * lookups - the hits and misses of the clients' single-key lookups.
 *
 * Part of a front's tally (tally.h). Scans and the lookups of writes are not
 * counted.
 */
#ifndef FRONTEND_CORE_WORKER_LOOKUPS_H
#define FRONTEND_CORE_WORKER_LOOKUPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lookups {
	uint64_t hits;
	uint64_t misses;
};

/* NULL: they are not counted here. */
static inline void
lookups_add(struct lookups *lookups, bool found)
{
	if (lookups == NULL)
		return;
	lookups->hits += found;
	lookups->misses += !found;
}

#endif
