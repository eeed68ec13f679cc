#include "common/base/mem.h"
#include "common/engine/reader/read_times.h"
#include "tests/support/suite.h"

#define MIB ((size_t)1 << 20)

static struct read_times
create_table(size_t bytes)
{
	return (struct read_times){.table = mem_new(READ_TIMES_BYTES(bytes)),
	    .size = READ_TIMES_BYTES(bytes)};
}

/* Each sequence takes a millisecond. */
static void
read_at(struct read_times *times, uint32_t hash, uint64_t sequence)
{
	read_times_begin_epoch(times, sequence, sequence);
	read_times_add(times, &hash, 1);
}

/* Returns 0 if no read is known. */
static uint64_t
sequence_of(const struct read_times *times, uint32_t hash)
{
	struct last_read read = {0};

	return read_times_find(times, hash, &read) ? read.sequence : 0;
}

static void
the_last_read_is_found_until_it_is_forgotten(void)
{
	const uint32_t hash = 0x12345678;
	struct read_times times = create_table(MIB);
	struct last_read read = {0};

	CU_ASSERT_FALSE(read_times_find(&times, 0, &read));
	read_at(&times, hash, 10);
	CU_ASSERT_EQUAL(sequence_of(&times, hash), 10);
	read_at(&times, hash, UINT64_C(1) << 50);
	CU_ASSERT(read_times_find(&times, hash, &read) && read.level == 1);
	CU_ASSERT_EQUAL(read.sequence, UINT64_C(1) << 50);
	CU_ASSERT_EQUAL(sequence_of(&times, hash ^ 1u << 31), 0);
	read_times_forget(&times, hash);
	CU_ASSERT_EQUAL(sequence_of(&times, hash), 0);
	mem_free(times.table);
}

static void
a_full_bucket_forgets_its_oldest_read(void)
{
	struct read_times times = create_table(MIB);

	for (uint32_t i = 1; i <= 4; i++)
		read_at(&times, i << 24, i);
	read_at(&times, 1u << 24, 5);
	read_at(&times, 6u << 24, 6);
	CU_ASSERT_EQUAL(sequence_of(&times, 1u << 24), 5);
	CU_ASSERT_EQUAL(sequence_of(&times, 2u << 24), 0);
	CU_ASSERT_EQUAL(sequence_of(&times, 3u << 24), 3);
	CU_ASSERT_EQUAL(read_times_read_by(&times, 2u << 24), 3);
	CU_ASSERT_EQUAL(read_times_read_by(&times, 1), 0);
	CU_ASSERT_EQUAL(sequence_of(&times, 6u << 24), 6);
	mem_free(times.table);
}

static void
growing_keeps_the_reads_and_the_budget(void)
{
	struct read_times times = create_table(8 * MIB);

	for (uint32_t i = 1; i <= 1000; i++)
		read_at(&times, i * 0x9e3779b9u, i);
	read_times_grow(&times, 100000000, 5 * MIB);
	for (size_t i = READ_TIMES_BYTES(4 * MIB); i < times.size; i++)
		if (((uint8_t *)times.table)[i] != 0)
			CU_FAIL_FATAL("the table exceeds its budget");
	for (uint32_t i = 1; i <= 1000; i++)
		CU_ASSERT_EQUAL(sequence_of(&times, i * 0x9e3779b9u), i);
	mem_free(times.table);
}

static void
old_reads_keep_their_age_when_epochs_are_merged(void)
{
	const uint32_t count = 60000;
	struct read_times times = create_table(MIB);
	unsigned wrong_count = 0;

	for (uint32_t i = 1; i <= count; i++)
		read_at(&times, i, i);
	for (uint32_t i = 1; i <= count; i++)
		wrong_count += sequence_of(&times, i) - i > (count - i) / 64;
	CU_ASSERT_EQUAL(wrong_count, 0);
	mem_free(times.table);
}

static void
a_pause_is_not_merged_away(void)
{
	const uint64_t day_ms = 86400000;
	struct read_times times = create_table(MIB);

	read_at(&times, 1, 1000);
	for (uint32_t i = 0; i < 20000; i++)
		read_at(&times, 2, day_ms + i);
	CU_ASSERT_EQUAL(read_times_read_by(&times, 1), 1000);
	CU_ASSERT_EQUAL(read_times_written_by(&times, 999), 1000);
	CU_ASSERT(read_times_written_by(&times, 1001) >= day_ms);
	CU_ASSERT_EQUAL(read_times_written_by(&times, 2 * day_ms), UINT64_MAX);
	mem_free(times.table);
}

static unsigned
level_of(const struct read_times *times, uint32_t hash)
{
	struct last_read read = {0};

	CU_ASSERT(read_times_find(times, hash, &read));
	return read.level;
}

static void
levels_rise_with_uses_and_fall_with_time(void)
{
	const uint32_t hashes[] = {1, 2, 2, 3};
	struct read_times times = create_table(MIB);

	read_times_begin_epoch(&times, 1, 7);
	read_times_count(&times, hashes, 4);
	CU_ASSERT_EQUAL(level_of(&times, 1), 1);
	CU_ASSERT_EQUAL(level_of(&times, 2), 2);
	for (unsigned i = 0; i < 1000; i++)
		read_times_count(&times, &hashes[3], 1);
	CU_ASSERT(level_of(&times, 3) >= 9 && level_of(&times, 3) <= 13);
	for (unsigned i = 0; i < 1000000; i++)
		read_times_count(&times, &hashes[3], 1);
	CU_ASSERT_EQUAL(level_of(&times, 3), READ_LEVEL_MAX);
	read_times_begin_epoch(&times, 2, 7 + 3 * READ_HALF_LIFE_MS);
	CU_ASSERT_EQUAL(level_of(&times, 2), 0);
	CU_ASSERT_EQUAL(level_of(&times, 3), READ_LEVEL_MAX - 3);
	read_times_count(&times, &hashes[2], 2);
	CU_ASSERT_EQUAL(level_of(&times, 2), 1);
	CU_ASSERT_EQUAL(level_of(&times, 3), READ_LEVEL_MAX - 3);
	mem_free(times.table);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_last_read_is_found_until_it_is_forgotten),
	    SUITE_CASE(a_full_bucket_forgets_its_oldest_read),
	    SUITE_CASE(growing_keeps_the_reads_and_the_budget),
	    SUITE_CASE(old_reads_keep_their_age_when_epochs_are_merged),
	    SUITE_CASE(a_pause_is_not_merged_away),
	    SUITE_CASE(levels_rise_with_uses_and_fall_with_time),
	};

	return suite_run("read_times", cases, SUITE_COUNT(cases), argc, argv);
}
