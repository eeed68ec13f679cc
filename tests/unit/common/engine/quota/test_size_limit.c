#include "common/engine/quota/size_limit.h"
#include "tests/support/suite.h"

static enum eviction
eviction_of(const char *name)
{
	unsigned policy = 99;

	CU_ASSERT_TRUE(eviction_policy_find(slice_of_string(name), &policy));
	return eviction_of_policy(policy);
}

static void
every_policy_of_redis_selects_one_of_three(void)
{
	unsigned policy;

	CU_ASSERT_EQUAL(eviction_of("noeviction"), EVICT_NOTHING);
	CU_ASSERT_EQUAL(eviction_of("AllKeys-LRU"), EVICT_ANY);
	CU_ASSERT_EQUAL(eviction_of("allkeys-random"), EVICT_ANY);
	CU_ASSERT_EQUAL(eviction_of("volatile-lfu"), EVICT_EXPIRING);
	CU_ASSERT_EQUAL(eviction_of("volatile-ttl"), EVICT_EXPIRING);
	CU_ASSERT_FALSE(eviction_policy_find(slice_of_string("lru"), &policy));
	CU_ASSERT_FALSE(eviction_policy_find(SLICE_EMPTY, &policy));
	CU_ASSERT_EQUAL(eviction_of_policy(200), EVICT_NOTHING);
}

static void
a_list_sets_shared_and_own_limits(void)
{
	struct size_limits limits = {0};
	char text[SIZE_LIMIT_TEXT_BYTES];

	size_limits_set_list(&limits,
	    slice_of_string("maxmemory=7,254=0:volatile-ttl,"
			    "3=1152921504606846976:volatile-random"));
	CU_ASSERT_EQUAL(limits.limits[SHARED_LIMIT].bytes, 7);
	CU_ASSERT_EQUAL(size_limits_number(&limits, 0), SHARED_LIMIT);
	CU_ASSERT_EQUAL(size_limits_number(&limits, 254), 254);
	size_limit_format(limits.limits[3], text);
	CU_ASSERT_STRING_EQUAL(text, "1152921504606846976:volatile-random");
}

static void
invalid_items_change_nothing(void)
{
	struct size_limits limits = {0};

	size_limits_set_list(&limits,
	    slice_of_string("255=1:noeviction,-1=1:noeviction,1=1,1=:,2=1:lru,"
			    "3=1152921504606846977:noeviction,maxmemory=-1,"
			    "maxmemory-policy=,=,,x"));
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++) {
		CU_ASSERT_EQUAL(limits.limits[i].bytes, 0);
		CU_ASSERT_EQUAL(limits.limits[i].policy, 0);
	}
	for (unsigned i = 0; i < SHARED_LIMIT; i++)
		CU_ASSERT_FALSE(limits.has_own[i]);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(every_policy_of_redis_selects_one_of_three),
	    SUITE_CASE(a_list_sets_shared_and_own_limits),
	    SUITE_CASE(invalid_items_change_nothing),
	};

	return suite_run("size_limit", cases, SUITE_COUNT(cases), argc, argv);
}
