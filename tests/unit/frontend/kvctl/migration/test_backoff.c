#include <string.h>

#include "frontend/kvctl/migration/backoff.h"
#include "tests/support/suite.h"

#define START_MS 7000u

static void
delays_double_up_to_a_maximum_and_then_run_out(void)
{
	struct backoff backoff = {0};
	uint32_t wanted_ms = BACKOFF_FIRST_MS;
	uint32_t total_ms = 0;
	struct error err;

	(void)error_set(&err, STATUS_UNAVAILABLE, "connection refused");
	while (backoff_next(
	    &backoff, START_MS + total_ms, BACKOFF_LONG_MS, &err)) {
		CU_ASSERT_EQUAL_FATAL(backoff.delay_ms, wanted_ms);
		CU_ASSERT_FATAL(total_ms <= BACKOFF_LONG_MS);
		total_ms += wanted_ms;
		wanted_ms *= 2;
		if (wanted_ms > BACKOFF_DELAY_MS_MAX)
			wanted_ms = BACKOFF_DELAY_MS_MAX;
	}
	CU_ASSERT_TRUE(total_ms > BACKOFF_LONG_MS);
	CU_ASSERT_EQUAL(err.code, STATUS_UNAVAILABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "gave up"));
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "connection refused"));
}

static void
the_time_of_slow_attempts_counts(void)
{
	struct backoff backoff = {0};
	struct error err = {STATUS_TIMEOUT, "no reply"};

	CU_ASSERT_TRUE(backoff_next(&backoff, START_MS, 40000, &err));
	CU_ASSERT_TRUE(backoff_next(&backoff, START_MS + 30000, 40000, &err));
	CU_ASSERT_FALSE(backoff_next(&backoff, START_MS + 60000, 40000, &err));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(delays_double_up_to_a_maximum_and_then_run_out),
	    SUITE_CASE(the_time_of_slow_attempts_counts),
	};

	return suite_run("backoff", cases, SUITE_COUNT(cases), argc, argv);
}
