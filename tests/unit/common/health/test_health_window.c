#include "common/health/health_window.h"
#include "tests/support/suite.h"

static void
busy_queue_that_advances_has_no_wait(void)
{
	struct health_wait wait = {0};

	for (uint64_t second = 0; second < 100; second++)
		CU_ASSERT_EQUAL(health_wait_sample(&wait, true, second), 0);
}

static void
waits_that_time_out_add_up_until_progress(void)
{
	struct health_wait wait = {0};

	for (unsigned second = 0; second < 8; second++)
		(void)health_wait_sample(&wait, second != 4, 0);
	CU_ASSERT_EQUAL(health_wait_sample(&wait, false, 0), 5000);
	CU_ASSERT_EQUAL(health_wait_sample(&wait, false, 1), 0);
}

static void
wait_is_forgotten_without_requests(void)
{
	struct health_wait wait = {0};

	for (unsigned second = 0; second <= 20; second++)
		(void)health_wait_sample(&wait, true, 0);
	for (unsigned second = 1; second < HEALTH_WINDOW_S; second++)
		CU_ASSERT_EQUAL(health_wait_sample(&wait, false, 0), 20000);
	CU_ASSERT_EQUAL(health_wait_sample(&wait, false, 0), 0);
}

static void
failures_are_forgotten_without_requests(void)
{
	const struct health_counts totals = {5, 4, 3};
	struct health_window window = {0};
	struct health_figures figures;

	for (uint64_t second = 1; second <= HEALTH_WINDOW_S; second++) {
		figures = health_window_sample(&window, totals);
		CU_ASSERT_EQUAL(figures.failing_ms, 1000 * second);
		CU_ASSERT_EQUAL(figures.request_count, 5);
		CU_ASSERT_EQUAL(figures.failure_count, 4);
		CU_ASSERT_EQUAL(figures.no_space_count, 3);
	}
	figures = health_window_sample(&window, totals);
	CU_ASSERT_EQUAL(figures.failing_ms, 0);
	CU_ASSERT_EQUAL(figures.failure_count, 0);
}

static void
successes_end_the_failures_of_a_failover(void)
{
	struct health_counts totals = {64, 64, 0};
	struct health_window window = {0};

	(void)health_window_sample(&window, totals);
	totals.requests += 19;
	CU_ASSERT_EQUAL(
	    health_window_sample(&window, totals).failure_count, 64);
	totals.requests++;
	CU_ASSERT_EQUAL(health_window_sample(&window, totals).failure_count, 0);
	totals.failures++;
	CU_ASSERT_EQUAL(
	    health_window_sample(&window, totals).failure_count, 65);
}

static void
reset_forgets_earlier_failures(void)
{
	struct health_counts totals = {9, 9, 0};
	struct health_window window = {0};

	(void)health_window_sample(&window, totals);
	health_window_reset(&window, totals);
	totals.requests++;
	totals.failures++;
	CU_ASSERT_EQUAL(health_window_sample(&window, totals).failure_count, 1);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(busy_queue_that_advances_has_no_wait),
	    SUITE_CASE(waits_that_time_out_add_up_until_progress),
	    SUITE_CASE(wait_is_forgotten_without_requests),
	    SUITE_CASE(failures_are_forgotten_without_requests),
	    SUITE_CASE(successes_end_the_failures_of_a_failover),
	    SUITE_CASE(reset_forgets_earlier_failures),
	};

	return suite_run(
	    "health_window", cases, SUITE_COUNT(cases), argc, argv);
}
