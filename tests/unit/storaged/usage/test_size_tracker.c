#include "storaged/usage/size_tracker.h"
#include "tests/support/suite.h"

#define NOW_MS 1000000
#define TIME_MS 5000
#define NEVER UINT64_MAX

static void
end_run(struct size_tracker *tracker, struct scan_part *part, int64_t keys,
    enum scan_outcome outcome)
{
	part->outcome = outcome;
	part->found = (struct database_size){.bytes = 10 * keys, .keys = keys};
	part->first_deadline_ms = UINT64_MAX;
	part->elapsed_ms = 50;
	size_tracker_end_run(tracker, part, true, NOW_MS);
}

/* A run that finds keys of 10 bytes. */
static void
run(struct size_tracker *tracker, int64_t keys, enum scan_outcome outcome)
{
	struct scan_part part = {0};

	size_tracker_begin_run(tracker, TIME_MS, &part);
	end_run(tracker, &part, keys, outcome);
}

static struct size_tracker
measured(int64_t keys)
{
	struct size_tracker tracker = {0};

	size_tracker_limit(&tracker, NOW_MS);
	run(&tracker, keys, SCAN_COMPLETE);
	return tracker;
}

/* Returns the milliseconds until the next run, under a limit of 1,000 bytes. */
static uint64_t
pause_ms(struct size_tracker *tracker, uint64_t time_ms)
{
	struct scan_facts facts = {.time_ms = time_ms,
	    .quota_bytes = (uint64_t)tracker->size.bytes,
	    .target_bytes = 1000};

	for (uint64_t ms = 0; ms < 100000; ms += 100) {
		facts.now_ms = NOW_MS + ms;
		if (size_tracker_is_due(tracker, &facts))
			return ms;
	}
	return NEVER;
}

static void
writes_during_a_scan_count_once(void)
{
	struct size_tracker tracker = {0};
	struct scan_part part = {0};

	size_tracker_limit(&tracker, NOW_MS);
	size_tracker_count(&tracker, 1, 10, 0);
	size_tracker_begin_run(&tracker, TIME_MS, &part);
	size_tracker_count(&tracker, 1, 7, 0);
	end_run(&tracker, &part, 50, SCAN_COMPLETE);
	CU_ASSERT_TRUE(tracker.size.bytes == 507 && tracker.size.keys == 51);
	CU_ASSERT_EQUAL(tracker.accuracy, SIZE_CURRENT);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), NEVER);
}

static void
a_scan_in_several_runs_is_repeated_after_writes(void)
{
	struct size_tracker tracker = {0};

	size_tracker_limit(&tracker, NOW_MS);
	run(&tracker, 20, SCAN_PARTIAL);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), 0);
	/* One of these keys is after the cursor, and one before it. */
	size_tracker_count(&tracker, 1, 10, 0);
	size_tracker_count(&tracker, 1, 10, 0);
	run(&tracker, 20, SCAN_COMPLETE);
	CU_ASSERT_EQUAL(tracker.size.bytes, 410);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), 20000);
}

static void
deadlines_and_guesses_hurry_a_scan_near_the_limit(void)
{
	struct size_tracker tracker = measured(10);

	size_tracker_count(&tracker, 1, 30, TIME_MS + 1);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), NEVER);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS + 1), 10000);
	tracker = measured(10);
	size_tracker_guess(&tracker, 800, 0);
	CU_ASSERT_EQUAL(tracker.size.bytes, 100);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), 500);
}

static void
range_deletions_outdate_a_scan(void)
{
	struct size_tracker tracker = measured(10);
	struct scan_part part = {0};

	size_tracker_begin_run(&tracker, TIME_MS, &part);
	size_tracker_mark_stale(&tracker);
	end_run(&tracker, &part, 10, SCAN_COMPLETE);
	CU_ASSERT_EQUAL(tracker.accuracy, SIZE_STALE);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), 100);

	part = (struct scan_part){0};
	size_tracker_begin_run(&tracker, TIME_MS, &part);
	size_tracker_clear(&tracker);
	end_run(&tracker, &part, 10, SCAN_COMPLETE);
	CU_ASSERT_EQUAL(tracker.size.bytes, 0);
	CU_ASSERT_EQUAL(tracker.accuracy, SIZE_CURRENT);
}

static void
writers_do_not_wait_for_a_first_scan_that_fails(void)
{
	struct size_tracker tracker = {0};

	size_tracker_limit(&tracker, NOW_MS);
	run(&tracker, 0, SCAN_FAILED);
	CU_ASSERT_EQUAL(tracker.accuracy, SIZE_PENDING);
	CU_ASSERT_EQUAL(pause_ms(&tracker, TIME_MS), 300);
	CU_ASSERT_EQUAL(tracker.accuracy, SIZE_STALE);
	CU_ASSERT_FALSE(tracker.is_measured);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(writes_during_a_scan_count_once),
	    SUITE_CASE(a_scan_in_several_runs_is_repeated_after_writes),
	    SUITE_CASE(deadlines_and_guesses_hurry_a_scan_near_the_limit),
	    SUITE_CASE(range_deletions_outdate_a_scan),
	    SUITE_CASE(writers_do_not_wait_for_a_first_scan_that_fails),
	};

	return suite_run("size_tracker", cases, SUITE_COUNT(cases), argc, argv);
}
