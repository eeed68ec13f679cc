/*
 * test_key_space - stored keys keep each database in order, and never fall
 * within the bounds of another database.
 */
#include "common/engine/command/key_space.h"

#include <stdlib.h>

#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "tests/support/suite.h"

#define ROUNDS 200000
#define KEY_SIZE_MAX 6

static const unsigned databases[] = {0, 1, 2, DATABASE_MAX, SYSTEM_DATABASE};
#define DATABASES (sizeof(databases) / sizeof(databases[0]))

/* A short key of few different bytes, often near the borders of a space. */
static struct slice
random_key(struct rng *rng, uint8_t bytes[KEY_SIZE_MAX])
{
	static const uint8_t values[] = {0, 1, 2, 0x61, 0xfe, 0xff, 0xff, 0xff};
	size_t size = 1 + rng_next(rng) % KEY_SIZE_MAX;

	for (size_t i = 0; i < size; i++)
		bytes[i] = values[rng_next(rng) % sizeof(values)];
	return slice_of(bytes, size);
}

static bool
holds(const struct key_range *range, struct slice key)
{
	return slice_compare(key, range->start) >= 0 &&
	    (range->end.size == 0 || slice_compare(key, range->end) < 0);
}

/* One key, and a range of the same or another database. */
static void
compare(struct rng *rng, struct arena *memory)
{
	struct key_spaces spaces = {.since = 1};
	unsigned of_key = databases[rng_next(rng) % DATABASES];
	unsigned of_range = databases[rng_next(rng) % DATABASES];
	uint8_t bytes[3][KEY_SIZE_MAX];
	struct slice key = random_key(rng, bytes[0]);
	struct key_range range = {random_key(rng, bytes[1]), SLICE_EMPTY};
	struct key_range placed;
	struct slice place;
	bool is_in;

	spaces.mark_bytes = 1 + rng_next(rng) % 4;
	if (rng_next(rng) % 4 == 0)
		range.start = SLICE_EMPTY;
	if (rng_next(rng) % 4 != 0)
		range.end = random_key(rng, bytes[2]);
	is_in = of_key == of_range && holds(&range, key);
	CU_ASSERT_TRUE(key_space_place(&spaces, of_key, key, memory, &place));
	CU_ASSERT_EQUAL(
	    key_space_range(&spaces, of_range, &range, memory, &placed) &&
		holds(&placed, place),
	    is_in);
	CU_ASSERT_TRUE(
	    slice_equal(key_space_strip(&spaces, of_key, place), key));
	CU_ASSERT_EQUAL(key_space_database(&spaces, place), (int)of_key);
	arena_deinit(memory);
}

static void
ranges_hold_the_keys_of_their_database(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct arena memory = {0};

	for (int i = 0; i < ROUNDS; i++)
		compare(&rng, &memory);
}

/* As the marks were chosen: nothing that was there begins with one. */
static void
old_keys_stay_where_they_are(void)
{
	struct key_spaces spaces = {.since = 1, .mark_bytes = 3};
	struct arena memory = {0};
	struct slice place;
	struct slice key = slice_of("\xff\xff\x01z", 4);

	CU_ASSERT_TRUE(key_space_place(&spaces, 0, key, &memory, &place));
	CU_ASSERT_PTR_EQUAL(place.data, key.data);
	key = slice_of("\xff\xff\xff", 3);
	CU_ASSERT_TRUE(key_space_place(&spaces, 0, key, &memory, &place));
	CU_ASSERT_TRUE(
	    slice_equal(place, slice_of("\xff\xff\xff\x00\xff\xff\xff", 7)));
	arena_deinit(&memory);
}

/* An index may have it between the last key of database 0 and the next. */
static void
bound_of_the_mark_alone_stays(void)
{
	struct key_spaces spaces = {.since = 1, .mark_bytes = 2};
	struct slice bound = slice_of("\xff\xff", 2);

	CU_ASSERT_TRUE(slice_equal(key_space_strip(&spaces, 0, bound), bound));
}

static void
longest_keys_have_a_place_or_none(void)
{
	struct key_spaces spaces = {
	    .since = 1, .mark_bytes = KEY_MARK_BYTES_MAX};
	struct key_spaces none = {0};
	struct arena memory = {0};
	uint8_t *bytes = calloc(1, KEY_BYTES_MAX + 1);
	struct slice key = slice_of(bytes, KEY_BYTES_MAX);
	struct key_range range = {key, SLICE_EMPTY};
	struct slice place;

	CU_ASSERT_TRUE(key_space_place(&spaces, 0, key, &memory, &place));
	CU_ASSERT_FALSE(key_space_place(&spaces, 1, key, &memory, &place));
	CU_ASSERT_FALSE(key_space_place(&none, 1, key, &memory, &place));
	/* The longest possible key sorts before a longer bound. */
	CU_ASSERT_TRUE(key_space_range(&spaces, 1, &range, &memory, &range));
	CU_ASSERT_TRUE(range.start.size <= KEY_BYTES_MAX);
	key.size = DATABASE_KEY_BYTES_MAX;
	CU_ASSERT_TRUE(key_space_place(&spaces, 1, key, &memory, &place));
	CU_ASSERT_FALSE(holds(&range, place));
	bytes[DATABASE_KEY_BYTES_MAX - 1] = 1;
	CU_ASSERT_TRUE(key_space_place(&spaces, 1, key, &memory, &place));
	CU_ASSERT_TRUE(holds(&range, place));
	arena_deinit(&memory);
	free(bytes);
}

static void
no_bounds_are_all_databases(void)
{
	struct key_spaces spaces = {.since = 1, .mark_bytes = 1};
	struct arena memory = {0};
	struct command command = {.op = COMMAND_DELETE_RANGE};

	CU_ASSERT_TRUE(key_space_locate(&spaces, &command, &memory));
	CU_ASSERT_EQUAL(command.key.size, 0);
	CU_ASSERT_TRUE(slice_equal(command.value, slice_of("\xff\x01\xff", 3)));
	/* A range of database 0 alone starts after the impossible empty key. */
	command = (struct command){
	    .op = COMMAND_DELETE_RANGE, .key = slice_of("", 1)};
	CU_ASSERT_TRUE(key_space_locate(&spaces, &command, &memory));
	CU_ASSERT_TRUE(slice_equal(command.value, slice_of("\xff\x01", 2)));
	arena_deinit(&memory);
}

static void
spaces_are_one_word(void)
{
	struct key_spaces spaces = {
	    .since = UINT64_C(1) << 55, .mark_bytes = KEY_MARK_BYTES_MAX};
	struct key_spaces decoded;

	CU_ASSERT_TRUE(key_spaces_decode(key_spaces_encode(&spaces), &decoded));
	CU_ASSERT_EQUAL(decoded.since, spaces.since);
	CU_ASSERT_EQUAL(decoded.mark_bytes, spaces.mark_bytes);
	CU_ASSERT_TRUE(key_spaces_decode(0, &decoded));
	CU_ASSERT_FALSE(key_spaces_decode(1, &decoded));
	CU_ASSERT_FALSE(key_spaces_decode(1 << 8, &decoded));
	CU_ASSERT_FALSE(key_spaces_decode(UINT64_MAX, &decoded));
}

/* Version 2 of a batch. */
static void
databases_have_their_golden_bytes(void)
{
	static const struct command commands[] = {
	    {.op = COMMAND_PUT,
		.database = 5,
		.key = {(const uint8_t *)"k", 1},
		.value = {(const uint8_t *)"v", 1}},
	    {.op = COMMAND_COPY,
		.flags = COMMAND_IF_ABSENT,
		.database = 1,
		.source_database = 2,
		.key = {(const uint8_t *)"to", 2},
		.value = {(const uint8_t *)"from", 4}},
	};
	static const uint8_t golden[] = {0x12, 0x0d, 0x0c, 0x0b, 0x0a, 0x00,
	    0x00, 0xa0, 0xa1, 0xa2, 0xa3, 0xa4, 0xa5, 0xa6, 0xa7, 0x07, 0x29,
	    0x05, 0x01, 0x01, 0x6b, 0x76, 0x3f, 0x01, 0x00, 0x01, 0x02, 0x04,
	    0x74, 0x6f, 0x66, 0x72, 0x6f, 0x6d, 0x02};
	static const struct batch_origin origin = {
	    .writer = {0xa0, 0xa1, 0xa2, 0xa3, 0xa4, 0xa5, 0xa6, 0xa7},
	    .number = 7,
	    .answered = 6,
	};
	struct batch_builder builder = {0};
	const struct command plain = {
	    .op = COMMAND_DELETE, .key = slice_of_string("k")};
	struct batch_cursor cursor;
	struct command command;
	struct batch batch;
	struct slice bytes;
	struct error err;
	bool group_end;

	for (size_t i = 0; i < 2; i++) {
		CU_ASSERT_TRUE(batch_builder_add(&builder, &commands[i]));
		batch_builder_end_group(&builder);
	}
	bytes = batch_builder_finish(&builder, &origin, 0x0a0b0c0d);
	CU_ASSERT_TRUE(slice_equal(bytes, slice_of(golden, sizeof(golden))));
	ASSERT_OK(batch_decode(bytes, &batch, &err), &err);
	CU_ASSERT_EQUAL(batch.features, FEATURE_SPACES);
	cursor = batch_cursor_at_start(&batch);
	for (size_t i = 0; i < 2; i++) {
		CU_ASSERT_TRUE_FATAL(
		    batch_cursor_next(&cursor, &command, &group_end));
		CU_ASSERT_EQUAL(command.op, commands[i].op);
		CU_ASSERT_TRUE(slice_equal(command.key, commands[i].key));
		CU_ASSERT_TRUE(slice_equal(command.value, commands[i].value));
		CU_ASSERT_EQUAL(command.database, commands[i].database);
		CU_ASSERT_EQUAL(
		    command.source_database, commands[i].source_database);
	}
	/* Without the last group it is one of version 1 again. */
	batch_builder_reset(&builder);
	CU_ASSERT_TRUE(batch_builder_add(&builder, &plain));
	batch_builder_end_group(&builder);
	CU_ASSERT_TRUE(batch_builder_add(&builder, &commands[0]));
	batch_builder_discard_group(&builder);
	bytes = batch_builder_finish(&builder, &origin, 0);
	CU_ASSERT_EQUAL(bytes.data[0], 0x11);
	batch_builder_deinit(&builder);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(ranges_hold_the_keys_of_their_database),
	    SUITE_CASE(old_keys_stay_where_they_are),
	    SUITE_CASE(bound_of_the_mark_alone_stays),
	    SUITE_CASE(longest_keys_have_a_place_or_none),
	    SUITE_CASE(no_bounds_are_all_databases),
	    SUITE_CASE(spaces_are_one_word),
	    SUITE_CASE(databases_have_their_golden_bytes),
	};

	return suite_run("key_space", cases, SUITE_COUNT(cases), argc, argv);
}
