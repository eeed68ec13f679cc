#include "frontend/core/collector/sweep_schedule.h"
#include "tests/support/suite.h"

#define START_MS 1000
#define NS_PER_MS UINT64_C(1000000)
#define NEVER UINT64_MAX

/* Returns a schedule after a first sweep that took this long on live values. */
static struct sweep_schedule
swept(uint64_t cpu_ms, uint64_t elapsed_ms)
{
	struct sweep_schedule schedule = {0};

	CU_ASSERT_TRUE(sweep_schedule_start(
	    &schedule, &(struct sweep_facts){.now_ms = START_MS}));
	sweep_schedule_count(
	    &schedule, cpu_ms * NS_PER_MS, elapsed_ms * NS_PER_MS, START_MS);
	return schedule;
}

/* Returns the seconds until the next sweep. */
static uint64_t
pause_s(struct sweep_schedule schedule, struct sweep_facts facts)
{
	for (uint64_t seconds = 0; seconds < 3600; seconds++) {
		facts.now_ms = START_MS + 1000 * seconds;
		if (sweep_schedule_start(&schedule, &facts))
			return seconds;
		/* Compaction may drop a range tombstone at any time. */
		facts.range_sequence = 0;
	}
	return NEVER;
}

static void
an_unchanged_store_is_swept_only_for_leftovers(void)
{
	struct sweep_schedule schedule = swept(1, 1);

	CU_ASSERT_EQUAL(pause_s(schedule, (struct sweep_facts){0}), NEVER);
	CU_ASSERT_EQUAL(
	    pause_s(schedule, (struct sweep_facts){.is_disk_short = true}),
	    NEVER);
	sweep_schedule_repeat(&schedule);
	CU_ASSERT_EQUAL(pause_s(schedule, (struct sweep_facts){0}), 5);
}

static void
the_pause_bounds_the_cost(void)
{
	const struct sweep_facts written = {.write_count = 1};

	CU_ASSERT_EQUAL(pause_s(swept(1, 1), written), 5);
	CU_ASSERT_EQUAL(pause_s(swept(1000, 1000), written), 50);
	CU_ASSERT_EQUAL(pause_s(swept(1000, 30000), written), 300);
}

static void
a_short_disk_or_a_range_deletion_shortens_the_pause(void)
{
	const struct sweep_facts urgent[] = {
	    {.write_count = 1, .is_disk_short = true},
	    {.write_count = 1, .range_sequence = 7},
	};

	for (size_t i = 0; i < sizeof(urgent) / sizeof(urgent[0]); i++) {
		CU_ASSERT_EQUAL(pause_s(swept(1, 1), urgent[i]), 1);
		CU_ASSERT_EQUAL(pause_s(swept(1000, 30000), urgent[i]), 20);
	}
}

static void
a_range_deletion_is_urgent_once(void)
{
	struct sweep_schedule schedule = {0};
	struct sweep_facts facts = {.now_ms = START_MS, .range_sequence = 7};

	CU_ASSERT_TRUE(sweep_schedule_start(&schedule, &facts));
	sweep_schedule_count(&schedule, 0, 0, START_MS);
	facts.write_count++;
	CU_ASSERT_EQUAL(pause_s(schedule, facts), 5);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(an_unchanged_store_is_swept_only_for_leftovers),
	    SUITE_CASE(the_pause_bounds_the_cost),
	    SUITE_CASE(a_short_disk_or_a_range_deletion_shortens_the_pause),
	    SUITE_CASE(a_range_deletion_is_urgent_once),
	};

	return suite_run(
	    "sweep_schedule", cases, SUITE_COUNT(cases), argc, argv);
}
