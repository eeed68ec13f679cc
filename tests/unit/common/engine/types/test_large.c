/* The layout of a large value's elements and head. */
#include <string.h>

#include "common/base/rng.h"
#include "common/engine/types/large.h"
#include "tests/support/suite.h"

static void
a_head_has_all_that_is_needed(void)
{
	const struct large large = {.type = VALUE_SET,
	    .version = 0x1122334455667788,
	    .seed = 7,
	    .count = 300,
	    .bytes = 70000,
	    .buckets = 273};
	static const uint8_t expected[] = {0x22, 0x88, 0x77, 0x66, 0x55, 0x44,
	    0x33, 0x22, 0x11, 7, 0, 0, 0, 0, 0, 0, 0, 0xac, 0x02, 0xf0, 0xa2,
	    0x04, 0x91, 0x02};
	uint8_t bytes[LARGE_HEAD_BYTES_MAX];
	struct slice head = large_head(&large, bytes);
	struct large out;

	CU_ASSERT_TRUE_FATAL(
	    slice_equal(head, slice_of(expected, sizeof(expected))));
	CU_ASSERT_TRUE_FATAL(large_open(head, &out));
	CU_ASSERT_TRUE(out.type == VALUE_SET && out.version == large.version &&
	    out.seed == 7 && out.count == 300 && out.bytes == 70000 &&
	    out.buckets == 273);
	for (size_t size = 0; size < head.size; size++)
		CU_ASSERT_FALSE(large_open(slice_of(bytes, size), &out));
	bytes[head.size] = 0;
	CU_ASSERT_FALSE(large_open(slice_of(bytes, head.size + 1), &out));
	bytes[0] = 0x02;
	CU_ASSERT_FALSE(large_open(head, &out));
	bytes[0] = 0x42;
	CU_ASSERT_FALSE(large_open(head, &out));
}

/* A list has its first and last elements there, too; older ones had none. */
static void
a_list_has_its_ends_in_its_head(void)
{
	static const uint8_t expected[] = {0x64, 5, 0, 0, 0, 0, 0, 0, 0, 100,
	    0xc8, 0x01, 8, 3, 1, 1, 2, 3, 4, 2, 4, 1, 2, 1, 'a', 1, 'b', 1, 'z',
	    'r'};
	static const uint8_t old[] = {0x24, 5, 0, 0, 0, 0, 0, 0, 0, 100, 0xc8,
	    0x01, 8, 3, 1, 1, 2, 3, 4, 'r'};
	const struct large large = {.type = VALUE_LIST,
	    .version = 5,
	    .count = 100,
	    .bytes = 200,
	    .due_ms = 8,
	    .next = 3,
	    .level = 1,
	    .past = {1, 2, 3, 4},
	    .first = {slice_of_string("\1a\1b"), 2},
	    .last = {slice_of_string("\1z"), 1},
	    .root = slice_of_string("r")};
	uint8_t bytes[LARGE_HEAD_BYTES_MAX];
	struct slice head = large_head(&large, bytes);
	struct large out;

	CU_ASSERT_TRUE(head.size <= large_head_bytes_max(&large));
	CU_ASSERT_TRUE_FATAL(
	    slice_equal(head, slice_of(expected, sizeof(expected))));
	CU_ASSERT_TRUE_FATAL(large_open(head, &out));
	CU_ASSERT_TRUE(out.first.count == 2 && out.last.count == 1 &&
	    slice_equal(out.first.row, large.first.row) &&
	    slice_equal(out.last.row, large.last.row) &&
	    slice_equal(out.root, large.root));
	for (size_t size = 0; size < head.size; size++)
		CU_ASSERT_FALSE(large_open(slice_of(bytes, size), &out));
	CU_ASSERT_TRUE_FATAL(large_open(slice_of(old, sizeof(old)), &out));
	CU_ASSERT_TRUE(out.count == 100 && out.first.count == 0 &&
	    out.last.count == 0 && slice_equal(out.root, large.root));
}

/* Any number of consecutive buckets covers all hashes. */
static void
buckets_lie_side_by_side(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (uint32_t buckets = 1; buckets <= 600; buckets++) {
		uint64_t next = 0;
		uint32_t count = 0;

		for (; next < (uint64_t)1 << 32; count++) {
			uint32_t bucket = (uint32_t)next;
			uint32_t hash;

			CU_ASSERT_EQUAL_FATAL(
			    large_bucket(buckets, bucket), bucket);
			next = large_bucket_end(buckets, bucket);
			CU_ASSERT_TRUE_FATAL(next > bucket);
			hash =
			    (uint32_t)(bucket + rng_below(&rng, next - bucket));
			CU_ASSERT_EQUAL_FATAL(
			    large_bucket(buckets, hash), bucket);
			CU_ASSERT_EQUAL_FATAL(
			    large_bucket(buckets, (uint32_t)(next - 1)),
			    bucket);
		}
		CU_ASSERT_EQUAL_FATAL(count, buckets);
	}
}

/* With one more, one of them is halved, and no other moves. */
static void
one_more_halves_one(void)
{
	for (uint32_t buckets = 2; buckets <= 600; buckets++) {
		struct halves halves = large_halves(buckets);
		uint64_t end = large_bucket_end(buckets - 1, halves.first);

		CU_ASSERT_EQUAL_FATAL(
		    large_bucket(buckets - 1, halves.second), halves.first);
		CU_ASSERT_EQUAL_FATAL(
		    large_bucket_end(buckets, halves.first), halves.second);
		CU_ASSERT_EQUAL_FATAL(
		    large_bucket_end(buckets, halves.second), end);
		for (uint64_t at = 0; at < (uint64_t)1 << 32;
		     at = large_bucket_end(buckets, (uint32_t)at))
			if (at != halves.second)
				CU_ASSERT_EQUAL_FATAL(
				    large_bucket(buckets - 1, (uint32_t)at),
				    at);
	}
	CU_ASSERT_EQUAL(large_bucket_end(BUCKETS_MAX, 0), 2);
	CU_ASSERT_EQUAL(large_bucket(BUCKETS_MAX, UINT32_MAX), UINT32_MAX - 1);
}

static void
elements_need_so_many_buckets(void)
{
	CU_ASSERT_EQUAL(large_buckets(3, 10), 1);
	CU_ASSERT_EQUAL(large_buckets(100, 10 * BUCKET_BYTES + 1), 10);
	/* Few large ones. */
	CU_ASSERT_EQUAL(large_buckets(3, 1000 * BUCKET_BYTES), 3);
	CU_ASSERT_EQUAL(large_buckets(UINT64_MAX, UINT64_MAX), BUCKETS_MAX);
}

static void
keys_are_in_order(void)
{
	const struct large_key keys[] = {
	    large_due_key(5, 900),
	    large_due_key(300, 1),
	    large_due_key(300, 2),
	    large_owner_key(255),
	    large_bucket_key(255, 0),
	    large_bucket_key(255, 1),
	    large_bucket_key(255, 0x80000000),
	    large_owner_key(256),
	};
	uint64_t due_ms;
	uint64_t version;

	for (size_t i = 1; i < SUITE_COUNT(keys); i++)
		CU_ASSERT_TRUE(slice_compare(large_key_slice(&keys[i - 1]),
				   large_key_slice(&keys[i])) < 0);
	CU_ASSERT_TRUE(
	    large_due_take(large_key_slice(&keys[1]), &due_ms, &version));
	CU_ASSERT_TRUE(due_ms == 300 && version == 1);
	CU_ASSERT_FALSE(
	    large_due_take(large_key_slice(&keys[3]), &due_ms, &version));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_head_has_all_that_is_needed),
	    SUITE_CASE(a_list_has_its_ends_in_its_head),
	    SUITE_CASE(buckets_lie_side_by_side),
	    SUITE_CASE(one_more_halves_one),
	    SUITE_CASE(elements_need_so_many_buckets),
	    SUITE_CASE(keys_are_in_order),
	};

	return suite_run("large", cases, SUITE_COUNT(cases), argc, argv);
}
