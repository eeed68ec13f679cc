#include "frontend/core/trace/trace_sampler.h"
#include "tests/support/suite.h"

struct outcome {
	uint64_t samples;
	uint64_t requests; /* that they stand for */
};

/* Samples `per_period` requests in each of `periods` periods. */
static struct outcome
run(struct trace_sampler *sampler, unsigned periods, unsigned per_period)
{
	struct outcome outcome = {0};

	for (unsigned period = 0; period < periods; period++) {
		for (unsigned i = 0; i < per_period; i++) {
			uint32_t share = trace_sampler_take(
			    sampler, (period + 10) * SAMPLER_PERIOD_MS);

			outcome.samples += share > 0;
			outcome.requests += share;
		}
	}
	return outcome;
}

static void
all_of_few_are_taken(void)
{
	struct trace_sampler sampler;
	struct outcome outcome;

	trace_sampler_init(&sampler, 1);
	outcome = run(&sampler, 20, SAMPLER_PER_PERIOD - 1);
	CU_ASSERT_EQUAL(outcome.samples, 20 * (SAMPLER_PER_PERIOD - 1));
	CU_ASSERT_EQUAL(outcome.requests, outcome.samples);
}

static void
samples_of_many_are_few_and_stand_for_all(void)
{
	struct trace_sampler sampler;
	struct outcome outcome;

	trace_sampler_init(&sampler, 1);
	outcome = run(&sampler, 20, 20000);
	CU_ASSERT(outcome.samples > 20 * SAMPLER_PER_PERIOD / 2);
	CU_ASSERT(outcome.samples < 2 * 20 * SAMPLER_PER_PERIOD);
	/* Except for those after the last sample. */
	CU_ASSERT(outcome.requests <= 400000);
	CU_ASSERT(outcome.requests > 399000);
}

static void
no_pattern_hides_from_them(void)
{
	struct trace_sampler sampler;
	uint64_t even = 0;
	uint64_t odd = 0;

	trace_sampler_init(&sampler, 1);
	for (unsigned i = 0; i < 1000000; i++) {
		uint32_t share =
		    trace_sampler_take(&sampler, i / 20000 * SAMPLER_PERIOD_MS);

		if (i % 2 == 0)
			even += share;
		else
			odd += share;
	}
	CU_ASSERT(even > 450000 && even < 550000);
	CU_ASSERT(odd > 450000 && odd < 550000);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(all_of_few_are_taken),
	    SUITE_CASE(samples_of_many_are_few_and_stand_for_all),
	    SUITE_CASE(no_pattern_hides_from_them),
	};

	return suite_run(
	    "trace_sampler", cases, SUITE_COUNT(cases), argc, argv);
}
