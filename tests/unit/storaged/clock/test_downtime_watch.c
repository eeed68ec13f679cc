/*
 * test_downtime_watch - which period counts as a node's last downtime.
 */
#include <stdbool.h>

#include "storaged/clock/downtime_watch.h"
#include "tests/support/suite.h"

#define WRITTEN_MS 10000
#define STARTED_MS 50000

static bool
has_downtime(const struct downtime_watch *watch, uint64_t from, uint64_t until)
{
	return watch->downtime.from_ms == from &&
	    watch->downtime.until_ms == until;
}

static void
a_start_counts_from_the_last_write_before_it(void)
{
	struct downtime_watch watch;

	downtime_watch_init(&watch, WRITTEN_MS, STARTED_MS);
	CU_ASSERT(has_downtime(&watch, WRITTEN_MS, STARTED_MS));
	downtime_watch_note_batch(&watch, 49000);
	downtime_watch_note_batch(&watch, 51000);
	CU_ASSERT(has_downtime(&watch, 49000, STARTED_MS));
}

static void
idleness_is_no_downtime_but_a_suspension_is(void)
{
	struct downtime_watch watch;

	downtime_watch_init(&watch, WRITTEN_MS, STARTED_MS);
	for (uint64_t now_ms = STARTED_MS; now_ms <= 90000; now_ms += 100)
		downtime_watch_tick(&watch, now_ms);
	CU_ASSERT(has_downtime(&watch, WRITTEN_MS, STARTED_MS));
	downtime_watch_tick(&watch, 200000);
	downtime_watch_note_batch(&watch, 199990);
	CU_ASSERT(has_downtime(&watch, 90000, 200000));
}

static void
a_stall_right_after_a_downtime_extends_it(void)
{
	struct downtime_watch watch;

	downtime_watch_init(&watch, WRITTEN_MS, STARTED_MS);
	downtime_watch_tick(&watch, 50100);
	downtime_watch_tick(&watch, 55000);
	CU_ASSERT(has_downtime(&watch, WRITTEN_MS, 55000));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_start_counts_from_the_last_write_before_it),
	    SUITE_CASE(idleness_is_no_downtime_but_a_suspension_is),
	    SUITE_CASE(a_stall_right_after_a_downtime_extends_it),
	};

	return suite_run(
	    "downtime_watch", cases, SUITE_COUNT(cases), argc, argv);
}
