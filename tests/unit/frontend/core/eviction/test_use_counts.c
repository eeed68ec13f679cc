#include "frontend/core/eviction/use_counts.h"
#include "tests/support/suite.h"

static unsigned
take_all(struct use_counts *counts, uint32_t hash)
{
	unsigned count = 0;

	while (use_counts_take(counts, hash))
		count++;
	return count;
}

static void
counters_saturate_and_keep_to_their_bits(void)
{
	/* These share a byte. */
	const uint32_t a = 4, b = a | 1u << 30, c = a | 2u << 30, d = b | c;
	const uint32_t hashes[] = {a, a, a, a, a, b, d, d};
	struct use_counts counts = {0};

	use_counts_grow(&counts, 0, 1u << 20);
	use_counts_add(&counts, hashes, sizeof(hashes) / sizeof(hashes[0]));
	CU_ASSERT_EQUAL(take_all(&counts, a), USE_COUNT_MAX);
	CU_ASSERT_EQUAL(take_all(&counts, b), 1);
	CU_ASSERT_EQUAL(take_all(&counts, c), 0);
	CU_ASSERT_EQUAL(take_all(&counts, d), 2);
	use_counts_deinit(&counts);
}

static void
growing_keeps_the_counts_and_the_budget(void)
{
	static const uint32_t hashes[] = {UINT32_MAX, UINT32_MAX};
	struct use_counts counts = {0};

	use_counts_grow(&counts, 0, 1u << 20);
	use_counts_add(&counts, hashes, 2);
	use_counts_grow(&counts, 100000, 1u << 20);
	CU_ASSERT_EQUAL(counts.size, 256u << 10);
	use_counts_grow(&counts, 100000000, 3u << 19);
	CU_ASSERT_EQUAL(counts.size, 1u << 20);
	CU_ASSERT_EQUAL(take_all(&counts, UINT32_MAX), 2);
	use_counts_deinit(&counts);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(counters_saturate_and_keep_to_their_bits),
	    SUITE_CASE(growing_keeps_the_counts_and_the_budget),
	};

	return suite_run("use_counts", cases, SUITE_COUNT(cases), argc, argv);
}
