#include <string.h>

#include "common/client/redis/retries.h"
#include "tests/support/suite.h"

#define START_MS 7000u

static void
delays_double_up_to_a_maximum_and_then_run_out(void)
{
	struct retries retries = {0};
	uint32_t wanted_ms = RETRIES_FIRST_MS;
	uint32_t total_ms = 0;
	struct error err;

	(void)error_set(&err, STATUS_UNAVAILABLE, "connection refused");
	while (retries_next(
	    &retries, START_MS + total_ms, RETRIES_LONG_MS, &err)) {
		CU_ASSERT_EQUAL_FATAL(retries.delay_ms, wanted_ms);
		CU_ASSERT_FATAL(total_ms <= RETRIES_LONG_MS);
		total_ms += wanted_ms;
		wanted_ms *= 2;
		if (wanted_ms > RETRIES_DELAY_MS_MAX)
			wanted_ms = RETRIES_DELAY_MS_MAX;
	}
	CU_ASSERT_TRUE(total_ms > RETRIES_LONG_MS);
	CU_ASSERT_EQUAL(err.code, STATUS_UNAVAILABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "gave up"));
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "connection refused"));
}

static void
the_time_of_slow_attempts_counts(void)
{
	struct retries retries = {0};
	struct error err = {STATUS_TIMEOUT, "no reply"};

	CU_ASSERT_TRUE(retries_next(&retries, START_MS, 40000, &err));
	CU_ASSERT_TRUE(retries_next(&retries, START_MS + 30000, 40000, &err));
	CU_ASSERT_FALSE(retries_next(&retries, START_MS + 60000, 40000, &err));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(delays_double_up_to_a_maximum_and_then_run_out),
	    SUITE_CASE(the_time_of_slow_attempts_counts),
	};

	return suite_run("retries", cases, SUITE_COUNT(cases), argc, argv);
}
