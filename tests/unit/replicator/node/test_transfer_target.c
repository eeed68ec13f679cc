/* To whom a leader hands over, and that it does not come back. */
#include <string.h>

#include "replicator/node/replicator.h"
#include "replicator/node/transfer_target.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 500
#define COUNT 3
#define LAG_BYTES ((uint64_t)1 << 30)

/* Ids are 1, 2 and 3; all are up and well, and the first one leads. */
struct fixture {
	struct server servers[COUNT];
	struct hello hellos[COUNT];
	struct replicator_member members[COUNT];
};

static struct fixture *
fixture_of(struct fixture *fixture)
{
	memset(fixture, 0, sizeof(*fixture));
	for (size_t i = 0; i < COUNT; i++) {
		fixture->servers[i].id = i + 1;
		fixture->servers[i].role = SERVER_VOTER;
		fixture->members[i].server = &fixture->servers[i];
		fixture->members[i].hello = &fixture->hellos[i];
		fixture->members[i].is_up = true;
		fixture->members[i].match_index = 100;
	}
	fixture->members[0].is_self = true;
	return fixture;
}

static uint64_t
pick(const struct fixture *fixture, enum transfer_choice choice)
{
	return transfer_target_pick(
	    fixture->members, COUNT, PATIENCE_MS, choice);
}

static void
target_is_another_voter_that_is_up(void)
{
	struct fixture fixture;

	fixture_of(&fixture)->members[1].is_up = false;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 3);
	fixture.servers[2].role = SERVER_STANDBY;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 0);
}

static void
target_has_most_of_the_log(void)
{
	struct fixture fixture;

	fixture_of(&fixture)->members[2].match_index = 101;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 3);
	fixture.hellos[2].space = SPACE_SOFT;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 2);
}

static void
nobody_gains_while_the_leader_is_well(void)
{
	struct fixture fixture;

	CU_ASSERT_EQUAL(pick(fixture_of(&fixture), TRANSFER_TO_BETTER), 0);
}

/* It could not vote for itself. */
static void
disk_that_hangs_leads_never(void)
{
	struct fixture fixture;

	fixture_of(&fixture)->hellos[1].disk_wait_ms = PATIENCE_MS + 1;
	fixture.hellos[2].disk_wait_ms = PATIENCE_MS + 1;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 0);
	fixture.hellos[0].disk_wait_ms = PATIENCE_MS + 1;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BETTER), 0);
	fixture.hellos[2].disk_wait_ms = 0;
	fixture.hellos[2].health = STORE_UNSOUND;
	fixture.members[2].lag_bytes = LAG_BYTES;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BETTER), 3);
}

/* Whoever has most of the log, and as long as there is one. */
static void
unsound_store_leads_only_among_its_like(void)
{
	struct fixture fixture;

	fixture_of(&fixture)->hellos[0].health = STORE_UNSOUND;
	fixture.hellos[1].health = STORE_WAITING;
	fixture.members[1].match_index = 200;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BETTER), 3);
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 3);
	fixture.hellos[0].health = STORE_HEALING;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BETTER), 3);
	fixture.hellos[2].health = STORE_UNSOUND;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BETTER), 0);
}

/* The states of one member, by number. */
static bool
set_state(struct hello *hello, unsigned state)
{
	hello->space = (enum space_state)(state % 3);
	hello->health = state / 3 % 2 == 0 ? STORE_SOUND : STORE_UNSOUND;
	hello->disk_wait_ms = state / 6 % 2 * (PATIENCE_MS + 1);
	return state < 12;
}

static unsigned
place_of(const struct fixture *fixture, uint64_t id)
{
	unsigned place = 0;

	while (fixture->servers[place].id != id)
		place++;
	return place;
}

/*
 * Whatever is wrong with whom: after at most one step who leads keeps it, and
 * everybody picks the same one.
 */
static void
leadership_comes_to_rest_with_the_best(void)
{
	struct fixture fixture;
	unsigned bounces = 0;

	fixture_of(&fixture);
	for (unsigned a = 0; set_state(&fixture.hellos[0], a); a++) {
		for (unsigned b = 0; set_state(&fixture.hellos[1], b); b++) {
			for (unsigned c = 0; set_state(&fixture.hellos[2], c);
			     c++) {
				uint64_t target =
				    pick(&fixture, TRANSFER_TO_BETTER);

				if (target == 0)
					continue;
				fixture.members[0].is_self = false;
				fixture.members[place_of(&fixture, target)]
				    .is_self = true;
				bounces +=
				    pick(&fixture, TRANSFER_TO_BETTER) != 0;
				fixture.members[place_of(&fixture, target)]
				    .is_self = false;
				fixture.members[0].is_self = true;
			}
		}
	}
	CU_ASSERT_EQUAL(bounces, 0);
}

static void
a_higher_priority_wins_among_voters_that_have_caught_up(void)
{
	struct fixture fixture;

	fixture_of(&fixture)->hellos[1].leader_priority = 1;
	fixture.members[2].match_index = 101;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 2);
	fixture.members[1].lag_ms = 5000;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_BEST), 3);
}

static void
only_a_healthy_voter_with_a_higher_priority_is_preferred(void)
{
	struct fixture fixture;

	CU_ASSERT_EQUAL(pick(fixture_of(&fixture), TRANSFER_TO_PREFERRED), 0);
	fixture.hellos[2].leader_priority = 5;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_PREFERRED), 3);
	fixture.hellos[0].leader_priority = 5;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_PREFERRED), 0);

	/* Otherwise it would hand leadership back at once. */
	fixture_of(&fixture)->hellos[2].leader_priority = 5;
	fixture.hellos[2].space = SPACE_SOFT;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_PREFERRED), 0);

	fixture_of(&fixture)->hellos[2].leader_priority = 5;
	fixture.members[2].lag_ms = 5000;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_PREFERRED), 0);

	fixture_of(&fixture)->hellos[2].leader_priority = 5;
	fixture.servers[2].role = SERVER_STANDBY;
	CU_ASSERT_EQUAL(pick(&fixture, TRANSFER_TO_PREFERRED), 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(target_is_another_voter_that_is_up),
	    SUITE_CASE(target_has_most_of_the_log),
	    SUITE_CASE(nobody_gains_while_the_leader_is_well),
	    SUITE_CASE(disk_that_hangs_leads_never),
	    SUITE_CASE(unsound_store_leads_only_among_its_like),
	    SUITE_CASE(leadership_comes_to_rest_with_the_best),
	    SUITE_CASE(a_higher_priority_wins_among_voters_that_have_caught_up),
	    SUITE_CASE(
		only_a_healthy_voter_with_a_higher_priority_is_preferred),
	};

	return suite_run(
	    "transfer_target", cases, SUITE_COUNT(cases), argc, argv);
}
