/* The choice of a snapshot source, for a node that lags or needs repair. */
#include "replicator/snapshots/source.h"

#include <string.h>

#include "replicator/node/replicator.h"
#include "tests/support/suite.h"

/*
 * Members 1, 2, ... as letters: "s" sound, "u" not, in capitals those that are
 * not reached, and "f" sound but far away; the first one asks.
 */
static uint64_t
pick(const char *members, uint64_t leader, unsigned attempt)
{
	struct replicator_member all[5];
	struct server servers[5];
	struct hello hellos[5];
	size_t count = strlen(members);

	for (size_t i = 0; i < count; i++) {
		servers[i] = (struct server){.id = i + 1};
		hellos[i] = (struct hello){
		    .health = strchr("uU", members[i]) == NULL ? STORE_SOUND
							       : STORE_UNSOUND};
		all[i] = (struct replicator_member){.server = &servers[i],
		    .hello = &hellos[i],
		    .is_self = i == 0,
		    .link = {.is_up = strchr("suf", members[i]) != NULL,
			.round_trip_ns =
			    members[i] == 'f' ? 80000000 : 200000}};
	}
	return source_pick(all, count, leader, attempt);
}

static void
the_leader_is_first_and_then_the_others(void)
{
	CU_ASSERT_EQUAL(pick("usss", 3, 0), 3);
	CU_ASSERT_EQUAL(pick("usss", 3, 1), 2);
	CU_ASSERT_EQUAL(pick("usss", 3, 2), 4);
	CU_ASSERT_EQUAL(pick("usss", 3, 3), 3);
	CU_ASSERT_EQUAL(pick("usSs", 2, 1), 4);
}

static void
who_is_not_sound_is_never_asked(void)
{
	for (unsigned attempt = 0; attempt < 4; attempt++) {
		CU_ASSERT_EQUAL(pick("uus", 2, attempt), 3);
		CU_ASSERT_EQUAL(pick("usu", 2, attempt), 2);
		CU_ASSERT_EQUAL(pick("uuu", 2, attempt), 0);
	}
}

static void
nobody_asks_itself(void)
{
	CU_ASSERT_EQUAL(pick("ss", 1, 0), 2);
	CU_ASSERT_EQUAL(pick("sS", 1, 0), 0);
	CU_ASSERT_EQUAL(pick("sS", 0, 0), 0);
}

static void
a_leader_that_is_no_member_yet_is_asked(void)
{
	CU_ASSERT_EQUAL(pick("s", 7, 0), 7);
	CU_ASSERT_EQUAL(pick("", 7, 0), 7);
}

static void
a_near_member_precedes_a_distant_leader(void)
{
	CU_ASSERT_EQUAL(pick("uffs", 3, 0), 4);
	CU_ASSERT_EQUAL(pick("uffs", 3, 1), 3);
	CU_ASSERT_EQUAL(pick("uffs", 3, 2), 2);
	CU_ASSERT_EQUAL(pick("uffu", 3, 0), 3);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_leader_is_first_and_then_the_others),
	    SUITE_CASE(who_is_not_sound_is_never_asked),
	    SUITE_CASE(nobody_asks_itself),
	    SUITE_CASE(a_leader_that_is_no_member_yet_is_asked),
	    SUITE_CASE(a_near_member_precedes_a_distant_leader),
	};

	return suite_run("source", cases, SUITE_COUNT(cases), argc, argv);
}
