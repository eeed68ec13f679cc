#include "common/engine/quota/key_size.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/quota/key_parts.h"
#include "tests/support/suite.h"

#define NAME slice_of_string("key")

/* Returns what still counts of a hash at that time. */
static struct database_size
size_at(struct slice value, uint64_t deadline_ms, uint64_t time_ms)
{
	const struct entry entry = {.kind = ENTRY_PUT,
	    .type = VALUE_HASH,
	    .value = value,
	    .deadline_ms = deadline_ms};
	struct size_part parts[KEY_PARTS_MAX];
	size_t count = key_parts_split(NAME, &entry, parts);
	struct database_size size = {0};

	for (size_t i = 0; i < count; i++)
		if (parts[i].deadline_ms == 0 || parts[i].deadline_ms > time_ms)
			database_size_add(&size, &parts[i].size, 1);
	return size;
}

/* Field i has the deadline 1000 + i, except for the first `lasting_count`. */
static struct slice
make_inline(uint32_t count, uint32_t lasting_count, struct arena *memory)
{
	struct buffer row = {0};
	struct slice value;

	for (uint32_t i = 0; i < count; i++) {
		const struct hash_field field = {slice_of(&i, sizeof(i)),
		    slice_of_string("ab"), i < lasting_count ? 0 : 1000 + i};

		hash_field_append(&row, VALUE_TIMED_HASH, &field);
	}
	value =
	    packed_make(VALUE_TIMED_HASH, count, buffer_slice(&row), memory);
	buffer_deinit(&row);
	return value;
}

static void
inline_fields_expire_one_by_one(void)
{
	struct arena memory = {0};
	struct slice value = make_inline(10, 2, &memory);
	int64_t all = (int64_t)key_size(NAME, VALUE_HASH, value);

	CU_ASSERT_EQUAL(size_at(value, 0, 1001).bytes, all);
	CU_ASSERT_EQUAL(size_at(value, 0, 1004).bytes, all - 30);
	CU_ASSERT_EQUAL(size_at(value, 0, 9999).bytes, all - 80);
	CU_ASSERT_EQUAL(size_at(value, 0, 9999).keys, 1);
	CU_ASSERT_EQUAL(size_at(value, 0, 0).expiring_bytes, 0);
	CU_ASSERT_EQUAL(size_at(value, 1005, 1004).expiring_bytes, all - 30);
	CU_ASSERT_EQUAL(size_at(value, 1005, 1005).bytes, 0);
	arena_deinit(&memory);
}

static void
a_key_expires_with_its_last_field(void)
{
	struct arena memory = {0};

	for (uint32_t count = 1; count < 4 * KEY_PARTS_MAX; count *= 3) {
		struct slice value = make_inline(count, 0, &memory);

		CU_ASSERT_EQUAL(size_at(value, 0, 0).bytes,
		    (int64_t)key_size(NAME, VALUE_HASH, value));
		CU_ASSERT_EQUAL(size_at(value, 0, 998 + count).keys, 1);
		CU_ASSERT_EQUAL(size_at(value, 0, 999 + count).keys, 0);
		CU_ASSERT_EQUAL(size_at(value, 9999, 999 + count).bytes, 0);
	}
	arena_deinit(&memory);
}

/* Of 4,000 fields of 100 bytes, 1,000 last, and each child has 1,000. */
static struct slice
make_large(uint8_t *bytes)
{
	static const double bounds[] = {0, 1000, 2000};
	struct large large = {.type = VALUE_HASH,
	    .version = 1,
	    .count = 4000,
	    .bytes = 400000,
	    .buckets = large_buckets(4000, 400000),
	    .next = 3,
	    .level = 1,
	    .deadlines = {.count = 3000, .first_ms = 1000, .last_ms = 10000}};
	uint8_t root[128];
	size_t size = 0;

	for (uint32_t i = 0; i < 3; i++) {
		uint8_t score[SCORE_BYTES];
		const struct tree_child child = {
		    i, 1000, {.value = slice_of(score, sizeof(score))}};

		score_store(score, bounds[i]);
		size += tree_child_store(root + size, VALUE_SORTED_SET, &child);
	}
	large.root = slice_of(root, size);
	return large_head(&large, bytes);
}

static void
a_large_hash_is_interpolated_from_its_root(void)
{
	static const int64_t expected[][2] = {{999, 400000}, {1000, 300000},
	    {1500, 250000}, {2000, 200000}, {6000, 150000}, {10000, 100000}};
	uint8_t bytes[2 * LARGE_HEAD_BYTES_MAX];
	struct slice value = make_large(bytes);

	for (size_t i = 0; i < SUITE_COUNT(expected); i++) {
		int64_t error =
		    size_at(value, 0, (uint64_t)expected[i][0]).bytes -
		    expected[i][1];

		CU_ASSERT_TRUE(error >= 0 && error < 200);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(inline_fields_expire_one_by_one),
	    SUITE_CASE(a_key_expires_with_its_last_field),
	    SUITE_CASE(a_large_hash_is_interpolated_from_its_root),
	};

	return suite_run("key_parts", cases, SUITE_COUNT(cases), argc, argv);
}
