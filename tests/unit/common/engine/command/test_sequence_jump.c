#include "common/engine/command/key_space.h"
#include "common/engine/command/sequence_jump.h"
#include "tests/support/suite.h"

#define NOW_MS UINT64_C(1798761600000) /* 2027-01-01 */
#define YEAR_MS UINT64_C(31556952000)

static void
the_clock_is_above_the_ranges_of_63_shards(void)
{
	CU_ASSERT_TRUE(sequence_of_time(NOW_MS) > 62 * SHARD_SEQUENCES);
	CU_ASSERT_EQUAL(
	    sequence_of_time(NOW_MS + 1) - sequence_of_time(NOW_MS), 2048);
}

static void
the_clock_rises_for_fifty_years(void)
{
	uint64_t late_ms = NOW_MS + 50 * YEAR_MS;

	CU_ASSERT_TRUE(
	    sequence_of_time(late_ms) < sequence_of_time(late_ms + 1));
}

static void
a_wrong_clock_leaves_room_for_writes(void)
{
	CU_ASSERT_EQUAL(sequence_of_time(0), 0);
	CU_ASSERT_TRUE(
	    sequence_of_time(UINT64_MAX) + SHARD_SEQUENCES < SEQUENCE_END);
}

static void
a_rewound_store_continues_at_the_clock(void)
{
	CU_ASSERT_EQUAL(sequence_after_rewind(5, NOW_MS - YEAR_MS, NOW_MS),
	    sequence_of_time(NOW_MS));
}

/* The same backup is restored twice, and takes writes in between. */
static void
a_store_ahead_of_the_clock_adds_the_lost_time(void)
{
	const uint64_t ahead = 199 * SHARD_SEQUENCES;
	uint64_t first = sequence_after_rewind(ahead, NOW_MS, NOW_MS + 1000);
	uint64_t second = sequence_after_rewind(ahead, NOW_MS, NOW_MS + 3000);

	CU_ASSERT_TRUE(first > ahead + UINT64_C(1000) * SEQUENCES_PER_MS);
	CU_ASSERT_EQUAL(second - first, UINT64_C(2000) * SEQUENCES_PER_MS);
}

static void
a_jump_rises_and_stays_below_the_end(void)
{
	uint64_t sequence = sequence_of_time(NOW_MS);

	CU_ASSERT_TRUE(sequence_after_rewind(sequence, NOW_MS, 0) > sequence);
	for (unsigned i = 0; i < 20; i++) {
		uint64_t next =
		    sequence_after_rewind(sequence, 0, NOW_MS + 900 * YEAR_MS);

		CU_ASSERT_TRUE(next > sequence);
		CU_ASSERT_TRUE(next < SEQUENCE_END);
		sequence = next;
	}
}

static void
only_the_system_database_has_jumps(void)
{
	uint8_t key[JUMP_KEY_BYTES];
	struct command command = sequence_jump_command(77, key);

	CU_ASSERT_EQUAL(sequence_jump_target(&command), 77);
	command.key.size--;
	CU_ASSERT_EQUAL(sequence_jump_target(&command), 0);
	command.key.size++;
	command.database = 0;
	CU_ASSERT_EQUAL(sequence_jump_target(&command), 0);
	command = sequence_jump_command(SEQUENCE_END, key);
	CU_ASSERT_EQUAL(sequence_jump_target(&command), 0);
}

static void
a_distance_leaves_out_the_first_jump(void)
{
	CU_ASSERT_EQUAL(sequence_distance(5, 9), 4);
	CU_ASSERT_EQUAL(sequence_distance(9, 5), 0);
	CU_ASSERT_EQUAL(sequence_distance(5, SHARD_SEQUENCES), 1);
	CU_ASSERT_EQUAL(sequence_distance(5, sequence_of_time(NOW_MS)), 1);
	CU_ASSERT_EQUAL(
	    sequence_distance(SHARD_SEQUENCES, SHARD_SEQUENCES + 6), 6);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_clock_is_above_the_ranges_of_63_shards),
	    SUITE_CASE(the_clock_rises_for_fifty_years),
	    SUITE_CASE(a_wrong_clock_leaves_room_for_writes),
	    SUITE_CASE(a_rewound_store_continues_at_the_clock),
	    SUITE_CASE(a_store_ahead_of_the_clock_adds_the_lost_time),
	    SUITE_CASE(a_jump_rises_and_stays_below_the_end),
	    SUITE_CASE(only_the_system_database_has_jumps),
	    SUITE_CASE(a_distance_leaves_out_the_first_jump),
	};

	return suite_run(
	    "sequence_jump", cases, SUITE_COUNT(cases), argc, argv);
}
