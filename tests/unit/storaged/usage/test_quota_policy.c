#include "storaged/usage/quota_policy.h"
#include "tests/support/suite.h"

#define MB UINT64_C(1000000)

static struct quota_facts
facts_at(uint64_t bytes, bool has_evictable_keys)
{
	return (struct quota_facts){.limit_bytes = 100 * MB,
	    .bytes = bytes,
	    .has_evictable_keys = has_evictable_keys,
	    .disk_cap_bytes = UINT64_MAX};
}

static void
a_quota_is_full_only_at_a_current_size(void)
{
	struct quota_facts facts = facts_at(100 * MB - 1, false);

	facts.is_disk_low = true;
	CU_ASSERT_EQUAL(quota_check(&facts).state, QUOTA_OPEN);
	CU_ASSERT_TRUE(quota_check(&facts).room_bytes > 0);
	facts.bytes++;
	CU_ASSERT_EQUAL(quota_check(&facts).state, QUOTA_FULL);
	CU_ASSERT_FALSE(quota_check(&facts).may_evict);
	facts.accuracy = SIZE_STALE;
	CU_ASSERT_EQUAL(quota_check(&facts).state, QUOTA_WAIT);
}

static void
writers_wait_only_when_eviction_can_run(void)
{
	struct quota_facts facts = facts_at(105 * MB, true);

	facts.accuracy = SIZE_STALE;
	CU_ASSERT_EQUAL(quota_check(&facts).state, QUOTA_OPEN);
	CU_ASSERT_FALSE(quota_check(&facts).may_evict);
	facts.bytes++;
	CU_ASSERT_EQUAL(quota_check(&facts).state, QUOTA_WAIT);
	CU_ASSERT_TRUE(quota_check(&facts).may_evict);
}

static void
a_short_disk_leaves_a_small_cache_its_own_error(void)
{
	struct quota_facts facts = facts_at(50 * MB, true);

	facts.disk_cap_bytes = 0;
	facts.is_disk_low = facts.is_disk_short = true;
	CU_ASSERT_EQUAL(quota_check(&facts).target_bytes, TARGET_BYTES_MIN);
	CU_ASSERT_TRUE(quota_check(&facts).waits_for_disk);
	facts.bytes = TARGET_BYTES_MIN;
	CU_ASSERT_EQUAL(quota_check(&facts).state, QUOTA_OPEN);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_quota_is_full_only_at_a_current_size),
	    SUITE_CASE(writers_wait_only_when_eviction_can_run),
	    SUITE_CASE(a_short_disk_leaves_a_small_cache_its_own_error),
	};

	return suite_run("quota_policy", cases, SUITE_COUNT(cases), argc, argv);
}
