#include "frontend/core/trace/trace_sampler.h"

#define INTERVAL_MAX (1u << 24)

void
trace_sampler_init(struct trace_sampler *sampler, uint64_t random)
{
	*sampler = (struct trace_sampler){
	    .left = 1, .step = 1, .interval = 1, .random = random | 1};
}

/* From 1 to twice the average, by xorshift: none is chosen by a pattern. */
static uint32_t
draw(struct trace_sampler *sampler)
{
	uint64_t random = sampler->random;

	random ^= random << 13;
	random ^= random >> 7;
	random ^= random << 17;
	sampler->random = random;
	return 1 + (uint32_t)((random >> 20) % (2 * sampler->interval - 1));
}

void
trace_sampler_step(struct trace_sampler *sampler, uint64_t now_ms)
{
	uint64_t period = now_ms / SAMPLER_PERIOD_MS;

	if (period != sampler->period) {
		uint64_t interval = period == sampler->period + 1
		    ? sampler->requests / SAMPLER_PER_PERIOD + 1
		    : 1;

		sampler->interval =
		    interval < INTERVAL_MAX ? (uint32_t)interval : INTERVAL_MAX;
		sampler->period = period;
		sampler->requests = 0;
		sampler->taken = 0;
	} else if (sampler->taken >= 2 * SAMPLER_PER_PERIOD) {
		/* Many more than before. */
		if (sampler->interval < INTERVAL_MAX)
			sampler->interval *= 2;
		sampler->taken = SAMPLER_PER_PERIOD;
	}
	sampler->taken++;
	sampler->requests += sampler->step;
	sampler->left = sampler->step = draw(sampler);
}
