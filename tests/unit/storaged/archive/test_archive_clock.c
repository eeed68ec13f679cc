#include "storaged/archive/archive_clock.h"

#include <stdbool.h>

#include "tests/support/suite.h"

#define HOUR INT64_C(3600)
#define START INT64_C(1797847200) /* 10:00 */

/*
 * One batch per second from 10:00 on; between two of them the clock is ahead by
 * `ahead_s`. Each batch gets its true time, except for the seconds that cannot
 * be known at a jump.
 */
static void
expect(size_t count, size_t wrong_from, size_t wrong_to, int64_t ahead_s)
{
	struct archive_clock clock = {0};
	uint64_t last_ms = 0;

	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < count; i++) {
			bool is_wrong = i >= wrong_from && i < wrong_to;
			uint64_t right_ms =
			    (uint64_t)(START + (int64_t)i) * 1000;
			uint64_t stamp_ms = right_ms +
			    (uint64_t)(is_wrong ? ahead_s * 1000 : 0);
			uint64_t time_ms;

			if (pass == 0) {
				archive_clock_note(&clock, 7 * i + 1, stamp_ms);
				continue;
			}
			time_ms =
			    archive_clock_time(&clock, 7 * i + 1, stamp_ms);
			CU_ASSERT(time_ms >= last_ms);
			CU_ASSERT(time_ms <= right_ms + 1000);
			CU_ASSERT(time_ms + 1000 >= right_ms);
			last_ms = time_ms;
		}
		if (pass == 0)
			archive_clock_settle(&clock);
	}
	archive_clock_deinit(&clock);
}

static void
a_clock_that_was_wrong_for_a_while_moves_no_batch(void)
{
	expect(100, 0, 0, 0);
	expect(100, 40, 60, HOUR);
	expect(100, 40, 60, 24 * 365 * HOUR);
	expect(100, 40, 60, -HOUR);
	expect(100, 40, 41, 11);
	/* It was so from the beginning. */
	expect(100, 0, 20, HOUR);
	/* Much longer than by how much it was wrong. */
	expect(9000, 40, 8000, HOUR);
}

static void
a_store_that_was_idle_has_leapt_nowhere(void)
{
	struct archive_clock clock = {0};

	for (uint64_t i = 1; i < 5; i++)
		archive_clock_note(&clock, i, i * 1000000);
	archive_clock_settle(&clock);
	CU_ASSERT_EQUAL(clock.leap_count, 3);
	CU_ASSERT_EQUAL(archive_clock_time(&clock, 3, 3000000), 3000000);
	archive_clock_deinit(&clock);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_clock_that_was_wrong_for_a_while_moves_no_batch),
	    SUITE_CASE(a_store_that_was_idle_has_leapt_nowhere),
	};

	return suite_run(
	    "archive_clock", cases, SUITE_COUNT(cases), argc, argv);
}
