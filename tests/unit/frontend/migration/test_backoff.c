#include <string.h>

#include "frontend/migration/backoff.h"
#include "tests/support/suite.h"

static void
delays_double_up_to_a_maximum_and_then_run_out(void)
{
	struct backoff backoff = {0};
	uint32_t wanted_ms = BACKOFF_FIRST_MS;
	uint32_t total_ms = 0;
	struct error err;

	(void)error_set(&err, STATUS_UNAVAILABLE, "connection refused");
	while (backoff_next(&backoff, &err)) {
		CU_ASSERT_EQUAL_FATAL(backoff.delay_ms, wanted_ms);
		CU_ASSERT_FATAL(total_ms < BACKOFF_TOTAL_MS_MAX);
		total_ms += wanted_ms;
		wanted_ms *= 2;
		if (wanted_ms > BACKOFF_DELAY_MS_MAX)
			wanted_ms = BACKOFF_DELAY_MS_MAX;
	}
	CU_ASSERT_TRUE(total_ms >= BACKOFF_TOTAL_MS_MAX);
	CU_ASSERT_EQUAL(err.code, STATUS_UNAVAILABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "gave up"));
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "connection refused"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(delays_double_up_to_a_maximum_and_then_run_out),
	};

	return suite_run("backoff", cases, SUITE_COUNT(cases), argc, argv);
}
