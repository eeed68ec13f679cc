#include "replicator/node/leader_preference.h"

#include "tests/support/suite.h"

#define TICK_MS 100

/*
 * Returns for how long a preferred voter is available before it gets to lead.
 */
static uint64_t
await_handover(struct leader_preference *preference, uint64_t *now_ms)
{
	uint64_t begun_ms = *now_ms;

	while (!leader_preference_is_due(preference, true, *now_ms))
		*now_ms += TICK_MS;
	return *now_ms - begun_ms;
}

static void
an_interruption_restarts_the_wait(void)
{
	struct leader_preference preference = {0};
	uint64_t now_ms = 0;

	for (; now_ms < UINT64_C(10) * PREFERENCE_WAIT_MS; now_ms += TICK_MS)
		CU_ASSERT_FALSE(leader_preference_is_due(
		    &preference, now_ms % PREFERENCE_WAIT_MS != 0, now_ms));
	CU_ASSERT_FALSE(leader_preference_is_due(&preference, false, now_ms));
	CU_ASSERT_EQUAL(
	    await_handover(&preference, &now_ms), PREFERENCE_WAIT_MS);
}

static void
each_handover_doubles_the_wait_up_to_a_limit(void)
{
	struct leader_preference preference = {0};
	uint64_t now_ms = 0;

	for (unsigned i = 0; i < 2 * PREFERENCE_DOUBLINGS_MAX; i++)
		CU_ASSERT_EQUAL(await_handover(&preference, &now_ms),
		    (uint64_t)PREFERENCE_WAIT_MS
			<< (i < PREFERENCE_DOUBLINGS_MAX
				   ? i
				   : PREFERENCE_DOUBLINGS_MAX));
	now_ms += PREFERENCE_RESET_MS;
	CU_ASSERT_EQUAL(
	    await_handover(&preference, &now_ms), PREFERENCE_WAIT_MS);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(an_interruption_restarts_the_wait),
	    SUITE_CASE(each_handover_doubles_the_wait_up_to_a_limit),
	};

	return suite_run(
	    "leader_preference", cases, SUITE_COUNT(cases), argc, argv);
}
