#include "common/base/rng.h"
#include "frontend/core/worker/memory_quota.h"
#include "tests/support/suite.h"

#define OWNERS 20

struct owner {
	struct memory_claim claim; /* first */
	unsigned grants;
	unsigned lates;
	bool is_stalled;
	bool is_evicted;
	struct memory_quota *quota;
	bool is_slow;
	bool is_spooled;
};

static void
on_grant(struct memory_claim *claim)
{
	((struct owner *)claim)->grants++;
}

static bool
is_stalled(struct memory_claim *claim)
{
	return ((struct owner *)claim)->is_stalled;
}

static void
evict(struct memory_claim *claim)
{
	((struct owner *)claim)->is_evicted = true;
}

static void
owners_init(struct owner *owners)
{
	for (int i = 0; i < OWNERS; i++)
		owners[i] = (struct owner){.claim = {.on_grant = on_grant,
					       .is_stalled = is_stalled,
					       .evict = evict}};
}

static void
what_fits_is_granted_and_the_rest_waits_its_turn(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 60));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[1].claim, 40));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[2].claim, 50));
	/* It would fit once the second is done, but it is not its turn. */
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[3].claim, 10));
	memory_quota_release(&quota, &owners[1].claim);
	CU_ASSERT_EQUAL(owners[2].grants, 0);
	CU_ASSERT_EQUAL(owners[3].grants, 0);
	memory_quota_release(&quota, &owners[0].claim);
	CU_ASSERT_EQUAL(owners[2].grants, 1);
	CU_ASSERT_EQUAL(owners[3].grants, 1);
	CU_ASSERT_EQUAL(quota.bytes, 60);
	memory_quota_release(&quota, &owners[2].claim);
	memory_quota_release(&quota, &owners[2].claim);
	memory_quota_release(&quota, &owners[3].claim);
	CU_ASSERT_EQUAL(quota.bytes, 0);
}

static void
on_late(struct memory_claim *claim)
{
	((struct owner *)claim)->lates++;
}

static void
who_holds_for_long_is_told_while_others_wait(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	owners[0].claim.on_late = on_late;
	owners[2].claim.on_late = on_late;
	memory_quota_init(&quota, 100);
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 60));
	memory_quota_check(&quota, 1000, 500);
	memory_quota_check(&quota, 2000, 500);
	CU_ASSERT_EQUAL(owners[0].lates, 0);
	/* What is counted without having been asked for stands in the way. */
	memory_quota_take(&quota, &owners[1].claim, 60);
	CU_ASSERT_EQUAL(quota.bytes, 120);
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[2].claim, 10));
	memory_quota_check(&quota, 3000, 500);
	CU_ASSERT_EQUAL(owners[0].lates, 1);
	CU_ASSERT_EQUAL(owners[2].lates, 0);
	memory_quota_release(&quota, &owners[0].claim);
	CU_ASSERT_EQUAL(owners[2].grants, 1);
	memory_quota_release(&quota, &owners[1].claim);
	memory_quota_release(&quota, &owners[2].claim);
	CU_ASSERT_EQUAL(quota.bytes, 0);
}

static void
the_oldest_has_what_it_asks_for(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 500));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[1].claim, 1));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[2].claim, 700));
	/* One that has gone away while it waited leaves no gap. */
	memory_quota_release(&quota, &owners[1].claim);
	CU_ASSERT_EQUAL(owners[2].grants, 0);
	memory_quota_release(&quota, &owners[0].claim);
	CU_ASSERT_EQUAL(owners[2].grants, 1);
	memory_quota_release(&quota, &owners[2].claim);
}

static void
a_claim_that_grows_waits_like_others(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 40));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[1].claim, 40));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[1].claim, 60));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[1].claim, 90));
	/* The oldest may always grow: so one of them comes to an end. */
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 400));
	memory_quota_release(&quota, &owners[0].claim);
	CU_ASSERT_EQUAL(owners[1].grants, 1);
	CU_ASSERT_EQUAL(quota.bytes, 90);
	memory_quota_release(&quota, &owners[1].claim);
}

static void
small_claims_use_the_reserve(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	memory_quota_set_reserve(&quota, 20, 10);
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 500));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[1].claim, 11));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[2].claim, 10));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[3].claim, 10));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[3].claim, 11));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[4].claim, 10));
	memory_quota_release(&quota, &owners[2].claim);
	CU_ASSERT_EQUAL(owners[1].grants, 0);
	CU_ASSERT_EQUAL(owners[4].grants, 1);
	memory_quota_release(&quota, &owners[0].claim);
	CU_ASSERT_EQUAL(owners[1].grants, 1);
	CU_ASSERT_EQUAL(owners[3].grants, 1);
	CU_ASSERT_EQUAL(quota.bytes, 32);
	CU_ASSERT_EQUAL(quota.reserve_bytes, 10);
}

static void
a_new_claim_goes_before_a_growing_one(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 40));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[1].claim, 40));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[1].claim, 70));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[2].claim, 20));
	/* The second client has read its replies, and needs only the next. */
	memory_quota_renew(&quota, &owners[1].claim, 30);
	CU_ASSERT_EQUAL(owners[1].grants, 1);
	CU_ASSERT_EQUAL(quota.bytes, 90);
}

static void
only_as_many_stalled_claims_are_evicted_as_others_need(void)
{
	static const size_t sizes[] = {20, 30, 50};
	struct owner owners[OWNERS];
	struct memory_quota quota;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	for (int i = 0; i < 3; i++)
		CU_ASSERT_TRUE(
		    memory_quota_ask(&quota, &owners[i].claim, sizes[i]));
	owners[0].is_stalled = owners[1].is_stalled = true;
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[1].claim, 40));
	memory_quota_evict_stalled(&quota);
	CU_ASSERT_FALSE(owners[0].is_evicted || owners[1].is_evicted);
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[3].claim, 25));
	memory_quota_evict_stalled(&quota);
	CU_ASSERT_FALSE(owners[0].is_evicted);
	CU_ASSERT_TRUE(owners[1].is_evicted);
	CU_ASSERT_FALSE(owners[2].is_evicted);
	memory_quota_release(&quota, &owners[1].claim);
	CU_ASSERT_EQUAL(owners[3].grants, 1);
}

static bool
is_slow(struct memory_claim *claim)
{
	return ((struct owner *)claim)->is_slow;
}

static void
spool(struct memory_claim *claim)
{
	struct owner *owner = (struct owner *)claim;

	owner->is_spooled = true;
	memory_quota_shrink(owner->quota, claim, 5);
}

static void
count_call(void *context)
{
	(*(unsigned *)context)++;
}

static void
slow_claims_are_spooled_only_while_the_quota_is_exhausted(void)
{
	struct owner owners[OWNERS];
	struct memory_quota quota;
	unsigned exhausted_count = 0;

	owners_init(owners);
	memory_quota_init(&quota, 100);
	quota.on_exhausted = count_call;
	quota.context = &exhausted_count;
	for (int i = 0; i < 3; i++) {
		owners[i].quota = &quota;
		owners[i].claim.is_slow = is_slow;
		owners[i].claim.spool = spool;
	}
	owners[0].is_slow = true;
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[0].claim, 60));
	CU_ASSERT_TRUE(memory_quota_ask(&quota, &owners[1].claim, 40));
	CU_ASSERT_FALSE(memory_quota_spool_slow(&quota));
	CU_ASSERT_FALSE(memory_quota_ask(&quota, &owners[2].claim, 70));
	CU_ASSERT_EQUAL(exhausted_count, 1);
	owners[0].is_slow = false;
	CU_ASSERT_TRUE(memory_quota_spool_slow(&quota));
	CU_ASSERT_FALSE(owners[0].is_spooled || owners[2].is_spooled);
	owners[0].is_slow = true;
	CU_ASSERT_TRUE(memory_quota_spool_slow(&quota));
	CU_ASSERT_TRUE(owners[0].is_spooled && owners[2].is_spooled);
	CU_ASSERT_FALSE(owners[1].is_spooled);
	CU_ASSERT_EQUAL(quota.bytes, 45);
	CU_ASSERT_FALSE(memory_quota_spool_slow(&quota));
	/* A result that could not wait exhausts the quota, too. */
	memory_quota_take(&quota, &owners[2].claim, 70);
	CU_ASSERT_EQUAL(exhausted_count, 2);
	CU_ASSERT_TRUE(memory_quota_spool_slow(&quota));
}

static void
everybody_is_served_within_the_bound(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct owner owners[OWNERS];
	struct memory_quota quota;
	unsigned served = 0;

	owners_init(owners);
	memory_quota_init(&quota, 1000);
	for (int i = 0; i < 20000; i++) {
		struct owner *owner = &owners[rng_below(&rng, OWNERS)];
		size_t sum = 0;

		if (!owner->claim.is_listed || rng_below(&rng, 3) == 0) {
			(void)memory_quota_ask(
			    &quota, &owner->claim, 1 + rng_below(&rng, 600));
		} else if (!owner->claim.waits || rng_below(&rng, 20) == 0) {
			served += !owner->claim.waits;
			memory_quota_release(&quota, &owner->claim);
		}
		for (int k = 0; k < OWNERS; k++)
			sum += owners[k].claim.bytes;
		CU_ASSERT_EQUAL_FATAL(sum, quota.bytes);
		/* The oldest may be over it, by what it has itself. */
		CU_ASSERT_TRUE_FATAL(sum <= 1600);
		if (!TAILQ_EMPTY(&quota.claims))
			CU_ASSERT_FALSE_FATAL(
			    TAILQ_FIRST(&quota.claims)->waits);
	}
	CU_ASSERT_TRUE(served > 1000);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_fits_is_granted_and_the_rest_waits_its_turn),
	    SUITE_CASE(who_holds_for_long_is_told_while_others_wait),
	    SUITE_CASE(the_oldest_has_what_it_asks_for),
	    SUITE_CASE(a_claim_that_grows_waits_like_others),
	    SUITE_CASE(small_claims_use_the_reserve),
	    SUITE_CASE(a_new_claim_goes_before_a_growing_one),
	    SUITE_CASE(only_as_many_stalled_claims_are_evicted_as_others_need),
	    SUITE_CASE(
		slow_claims_are_spooled_only_while_the_quota_is_exhausted),
	    SUITE_CASE(everybody_is_served_within_the_bound),
	};

	return suite_run("quota", cases, SUITE_COUNT(cases), argc, argv);
}
