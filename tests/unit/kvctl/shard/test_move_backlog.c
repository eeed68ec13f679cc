#include "kvctl/shard/move_backlog.h"
#include "tests/support/suite.h"

static bool
sample(struct move_backlog *backlog, uint64_t round, uint64_t bytes,
    uint64_t now_ms)
{
	const struct move_progress progress = {
	    .round_count = round, .bytes = bytes};

	return move_backlog_sample(backlog, &progress, now_ms);
}

static void
a_round_as_large_as_the_previous_one_is_reported(void)
{
	struct move_backlog backlog = {0};

	CU_ASSERT_FALSE(sample(&backlog, 1, 500, 10000));
	CU_ASSERT_FALSE(sample(&backlog, 2, 8000, 18000));
	CU_ASSERT_FALSE(sample(&backlog, 2, 14999, 24999));
	CU_ASSERT_TRUE(sample(&backlog, 2, 15000, 25000));
	CU_ASSERT_TRUE(sample(&backlog, 3, 16000, 26000));
}

static void
a_first_round_far_beyond_the_plan_is_reported(void)
{
	struct move_backlog backlog = {.planned_bytes = 1000000};

	CU_ASSERT_FALSE(sample(&backlog, 1, 0, 10000));
	CU_ASSERT_FALSE(sample(&backlog, 1, 2000000, 20000));
	CU_ASSERT_TRUE(sample(&backlog, 1, 6000000, 40000));
}

static void
shrinking_and_short_rounds_are_not_reported(void)
{
	struct move_backlog backlog = {0};

	CU_ASSERT_FALSE(sample(&backlog, 1, 0, 10000));
	CU_ASSERT_FALSE(sample(&backlog, 2, 8000, 18000));
	CU_ASSERT_FALSE(sample(&backlog, 3, 12000, 22000));
	CU_ASSERT_FALSE(sample(&backlog, 4, 12100, 22100));
	CU_ASSERT_FALSE(sample(&backlog, 5, 12200, 22200));
	/* The handover has closed the import. */
	CU_ASSERT_FALSE(sample(&backlog, 0, 0, 22300));
}

static void
a_round_that_was_seen_in_part_is_not_compared(void)
{
	struct move_backlog backlog = {0};

	CU_ASSERT_FALSE(sample(&backlog, 2, 10000, 10000));
	CU_ASSERT_FALSE(sample(&backlog, 3, 12000, 12000));
	CU_ASSERT_FALSE(sample(&backlog, 3, 14000, 14000));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_round_as_large_as_the_previous_one_is_reported),
	    SUITE_CASE(a_first_round_far_beyond_the_plan_is_reported),
	    SUITE_CASE(shrinking_and_short_rounds_are_not_reported),
	    SUITE_CASE(a_round_that_was_seen_in_part_is_not_compared),
	};

	return suite_run("move_backlog", cases, SUITE_COUNT(cases), argc, argv);
}
