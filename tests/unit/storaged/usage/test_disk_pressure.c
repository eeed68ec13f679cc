#include "storaged/usage/disk_pressure.h"
#include "tests/support/suite.h"

#define MIB ((int64_t)1 << 20)
#define START_MS 1000

/* A cache of 48 MiB; the cushion is 16 MiB, and the reserve 80 MiB. */
static struct disk_facts
facts_with(int64_t headroom_mib)
{
	return (struct disk_facts){.disk_bytes = 256 * MIB,
	    .headroom_bytes = headroom_mib * MIB,
	    .data_bytes = 48 * MIB,
	    .cache_bytes = 48 * MIB};
}

/* Returns when the caches first shrink, in milliseconds, or 0. */
static uint64_t
time_to_shrink(const struct disk_facts *facts, struct disk_action *action)
{
	struct disk_pressure pressure = {0};

	for (uint64_t ms = 0; ms < 60000; ms += 100) {
		*action = disk_pressure_update(&pressure, facts, START_MS + ms);
		if (action->shrink_share > 0)
			return ms;
	}
	return 0;
}

static void
the_steps_follow_the_headroom(void)
{
	struct disk_facts facts = facts_with(116);
	struct disk_action action;

	CU_ASSERT_EQUAL(time_to_shrink(&facts, &action), 0);
	CU_ASSERT_TRUE(!action.reclaims_early && action.grow_bytes == 10 * MIB);
	facts = facts_with(86);
	CU_ASSERT_EQUAL(time_to_shrink(&facts, &action), 0);
	CU_ASSERT_TRUE(action.reclaims_early && action.grow_bytes == 0);
	facts = facts_with(72);
	CU_ASSERT_EQUAL(time_to_shrink(&facts, &action), 2500);
	CU_ASSERT_EQUAL(
	    disk_pressure_cap(&action, UINT64_MAX, 48 * MIB), 36 * MIB);
	facts.is_compacting = true;
	CU_ASSERT_EQUAL(time_to_shrink(&facts, &action), 30000);
}

static void
growing_data_shortens_the_wait_for_a_compaction(void)
{
	struct disk_pressure pressure = {0};
	struct disk_facts facts = facts_with(72);
	uint64_t ms = 0;

	facts.is_compacting = true;
	while (disk_pressure_update(&pressure, &facts, START_MS + ms)
		   .shrink_share == 0) {
		ms += 500;
		facts.data_bytes += MIB;
		facts.headroom_bytes -= MIB;
	}
	CU_ASSERT_EQUAL(ms, 7500);
}

static void
a_compaction_stops_writers_only_at_the_cushion(void)
{
	struct disk_pressure pressure = {0};
	struct disk_facts facts = facts_with(116);

	(void)disk_pressure_update(&pressure, &facts, START_MS);
	facts = facts_with(20);
	(void)disk_pressure_update(&pressure, &facts, START_MS + 3000);
	CU_ASSERT_FALSE(disk_pressure_is_low(&pressure, &facts));
	facts.memtable_bytes = 5 * MIB;
	CU_ASSERT_TRUE(disk_pressure_is_low(&pressure, &facts));
	facts = facts_with(15);
	CU_ASSERT_TRUE(disk_pressure_is_low(&pressure, &facts));
	/* Space that does not return was taken by something else. */
	facts = facts_with(20);
	(void)disk_pressure_update(&pressure, &facts, START_MS + 6000);
	CU_ASSERT_TRUE(disk_pressure_is_low(&pressure, &facts));
}

static void
compaction_leaves_headroom_until_the_cushion_is_taken(void)
{
	struct disk_facts facts = facts_with(200);
	struct disk_action action;

	(void)time_to_shrink(&facts, &action);
	CU_ASSERT_EQUAL(action.kept_bytes, 8 * MIB);
	facts = facts_with(16);
	(void)time_to_shrink(&facts, &action);
	CU_ASSERT_EQUAL(action.kept_bytes, 8 * MIB);
	facts = facts_with(15);
	(void)time_to_shrink(&facts, &action);
	CU_ASSERT_TRUE(action.kept_bytes == 0 && action.reclaims_early);
	facts = facts_with(16);
	facts.cache_bytes = 0;
	(void)time_to_shrink(&facts, &action);
	CU_ASSERT_TRUE(action.kept_bytes == 0 && !action.reclaims_early);
}

static void
the_cap_of_a_full_cache_does_not_creep(void)
{
	const struct disk_action none = {0};
	const struct disk_action room = {.grow_bytes = 500};

	CU_ASSERT_EQUAL(disk_pressure_cap(&none, 1000, 980), 1000);
	CU_ASSERT_EQUAL(disk_pressure_cap(&none, 1000, 1050), 1000);
	CU_ASSERT_EQUAL(disk_pressure_cap(&none, UINT64_MAX, 1600), 1700);
	CU_ASSERT_EQUAL(disk_pressure_cap(&room, 1000, 980), 1480);
}

static void
caches_do_not_shrink_between_two_compactions(void)
{
	struct disk_pressure pressure = {0};
	struct disk_facts facts = facts_with(72);
	uint64_t ms = 0;

	do {
		ms += 500;
		facts.is_compacting = ms <= 10000 && ms % 2000 == 0;
	} while (disk_pressure_update(&pressure, &facts, START_MS + ms)
		     .shrink_share == 0);
	CU_ASSERT_EQUAL(ms, 14500);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_steps_follow_the_headroom),
	    SUITE_CASE(growing_data_shortens_the_wait_for_a_compaction),
	    SUITE_CASE(a_compaction_stops_writers_only_at_the_cushion),
	    SUITE_CASE(compaction_leaves_headroom_until_the_cushion_is_taken),
	    SUITE_CASE(the_cap_of_a_full_cache_does_not_creep),
	    SUITE_CASE(caches_do_not_shrink_between_two_compactions),
	};

	return suite_run(
	    "disk_pressure", cases, SUITE_COUNT(cases), argc, argv);
}
