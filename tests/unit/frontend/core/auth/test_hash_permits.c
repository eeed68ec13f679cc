#include "frontend/core/auth/hash_permits.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
a_permit_is_free_after_a_release_or_the_end_of_its_holder(void)
{
	struct hash_permits workers[3];
	struct scratch scratch;

	scratch_init(&scratch);
	for (size_t i = 0; i < SUITE_COUNT(workers); i++)
		hash_permits_open(&workers[i], scratch.path, 2);
	CU_ASSERT_TRUE(hash_permits_acquire(&workers[0], false, 0));
	CU_ASSERT_TRUE(hash_permits_acquire(&workers[1], false, 0));
	CU_ASSERT_FALSE(hash_permits_acquire(&workers[2], false, 10));
	hash_permits_release(&workers[0]);
	CU_ASSERT_TRUE(hash_permits_acquire(&workers[2], false, 0));
	CU_ASSERT_FALSE(hash_permits_acquire(&workers[0], false, 0));
	hash_permits_close(&workers[1]);
	CU_ASSERT_TRUE(hash_permits_acquire(&workers[0], false, 0));
	for (size_t i = 0; i < SUITE_COUNT(workers); i++)
		hash_permits_close(&workers[i]);
	scratch_deinit(&scratch);
}

static void
a_large_hash_runs_alone(void)
{
	struct hash_permits small;
	struct hash_permits large;
	struct scratch scratch;

	scratch_init(&scratch);
	hash_permits_open(&small, scratch.path, 3);
	hash_permits_open(&large, scratch.path, 3);
	CU_ASSERT_TRUE(hash_permits_acquire(&small, false, 0));
	CU_ASSERT_FALSE(hash_permits_acquire(&large, true, 0));
	hash_permits_release(&small);
	CU_ASSERT_TRUE(hash_permits_acquire(&large, true, 0));
	CU_ASSERT_FALSE(hash_permits_acquire(&small, false, 0));
	hash_permits_release(&large);
	CU_ASSERT_TRUE(hash_permits_acquire(&small, false, 0));
	hash_permits_close(&small);
	hash_permits_close(&large);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		a_permit_is_free_after_a_release_or_the_end_of_its_holder),
	    SUITE_CASE(a_large_hash_runs_alone),
	};

	return suite_run("hash_permits", cases, SUITE_COUNT(cases), argc, argv);
}
