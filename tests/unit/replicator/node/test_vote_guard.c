/* When a server may take part in an election. */
#include "replicator/node/vote_guard.h"
#include "tests/support/suite.h"

#define STARTED_MS 5000

static bool
allows(uint64_t passed_ms, const struct vote_guard_peer *peers, size_t count,
    uint64_t last_index)
{
	struct vote_guard guard = {.now_ms = STARTED_MS + passed_ms,
	    .started_ms = STARTED_MS,
	    .count = count};

	for (size_t i = 0; i < count; i++)
		guard.peers[i] = peers[i];
	return vote_guard_allows(&guard, last_index);
}

static void
others_are_heard_first_but_not_waited_for_for_long(void)
{
	struct vote_guard_peer peers[] = {
	    {.has_answered = true, .is_up = true}, {.has_answered = false}};

	CU_ASSERT_FALSE(allows(0, peers, 2, 10));
	CU_ASSERT_FALSE(allows(VOTE_GUARD_MS - 1, peers, 2, 10));
	CU_ASSERT_TRUE(allows(VOTE_GUARD_MS, peers, 2, 10));
	peers[1].has_answered = true;
	CU_ASSERT_TRUE(allows(0, peers, 2, 10));
}

static void
nobody_is_elected_who_lacks_what_was_acknowledged(void)
{
	struct vote_guard_peer peers[] = {
	    {.has_answered = true, .is_up = true, .held_index = 2000},
	    {.has_answered = true, .is_up = true, .held_index = 500}};

	CU_ASSERT_FALSE(allows(VOTE_GUARD_MS, peers, 2, 1999));
	CU_ASSERT_TRUE(allows(VOTE_GUARD_MS, peers, 2, 2000));
	/* A peer that is down cannot be asked, and must not stop the others. */
	peers[0].is_up = false;
	CU_ASSERT_TRUE(allows(VOTE_GUARD_MS, peers, 2, 1000));
}

static void
a_sole_voter_has_nobody_to_ask(void)
{
	CU_ASSERT_TRUE(allows(0, NULL, 0, 0));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(others_are_heard_first_but_not_waited_for_for_long),
	    SUITE_CASE(nobody_is_elected_who_lacks_what_was_acknowledged),
	    SUITE_CASE(a_sole_voter_has_nobody_to_ask),
	};

	return suite_run("vote_guard", cases, SUITE_COUNT(cases), argc, argv);
}
