#include "common/base/rng.h"
#include "common/engine/apply/hashes/bucket_order.h"
#include "tests/support/suite.h"

#define COUNT_MAX 600U

static void
check_sort(struct rng *rng, uint32_t count, uint32_t mask)
{
	struct bucket_place places[COUNT_MAX];
	uint32_t buckets[COUNT_MAX];

	for (uint32_t i = 0; i < count; i++) {
		buckets[i] = (uint32_t)rng_next(rng) & mask;
		places[i] = (struct bucket_place){buckets[i], i};
	}
	bucket_order_sort(places, count);
	for (uint32_t i = 0; i < count; i++) {
		const struct bucket_place *place = &places[i];

		CU_ASSERT_EQUAL_FATAL(place->bucket, buckets[place->number]);
		CU_ASSERT_TRUE_FATAL(i == 0 ||
		    place[-1].bucket < place->bucket ||
		    (place[-1].bucket == place->bucket &&
			place[-1].number < place->number));
	}
}

static void
places_are_sorted_by_bucket_and_then_keep_their_order(void)
{
	static const uint32_t masks[] = {
	    0, 0xe0000000, 0xffc00000, 0x80000102, UINT32_MAX};
	struct rng rng = rng_seeded(suite_seed());

	for (size_t i = 0; i < SUITE_COUNT(masks); i++)
		for (uint32_t count = 0; count <= COUNT_MAX; count++)
			check_sort(&rng, count, masks[i]);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(places_are_sorted_by_bucket_and_then_keep_their_order),
	};

	return suite_run("bucket_order", cases, SUITE_COUNT(cases), argc, argv);
}
