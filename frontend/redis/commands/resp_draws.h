/*
 * resp_draws - the random numbers of a connection's reads.
 *
 * A request that runs again, as after a wait for the disk, draws the same
 * numbers. Otherwise it would miss other pages each time, and would favour the
 * elements that are in memory.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_DRAWS_H
#define FRONTEND_REDIS_COMMANDS_RESP_DRAWS_H

#include <stdint.h>

#include "common/base/rng.h"
#include "common/os/random.h"

/* All zeroes at first. */
struct resp_draws {
	uint64_t seed;
	/* The request's number, and in the lower half its count of draws. */
	uint64_t position;
};

/* Returns a new generator. */
static inline struct rng
resp_draws_take(struct resp_draws *draws)
{
	struct rng rng;

	if (draws->seed == 0)
		random_fill(&draws->seed, sizeof(draws->seed));
	rng = rng_seeded(draws->seed + draws->position++);
	return rng_split(&rng);
}

/* The current request will run again. */
static inline void
resp_draws_rewind(struct resp_draws *draws)
{
	draws->position &= ~(uint64_t)UINT32_MAX;
}

static inline void
resp_draws_end_request(struct resp_draws *draws)
{
	draws->position = (draws->position | UINT32_MAX) + 1;
}

#endif
