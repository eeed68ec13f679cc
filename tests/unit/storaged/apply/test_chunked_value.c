/* Chunked strings: when they are made, their stored bytes, and their costs. */
#include "common/command/bit_field.h"
#include "common/command/key_space.h"
#include "common/types/chunked_string.h"
#include "common/types/large.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

static struct apply_fixture fixture;
static struct reply_command result;

static enum group_result
send(struct command command)
{
	if (command.key.size == 0)
		command.key = BYTES("k");
	return apply_fixture_one(&fixture, &command, &result);
}

static void
start_with_chunks(void)
{
	apply_fixture_init(&fixture, 1);
	CU_ASSERT_EQUAL(send(command_enable_chunks()), GROUP_APPLIED);
}

static struct command
overwrite(int64_t offset, struct slice bytes)
{
	return (struct command){.op = COMMAND_OVERWRITE,
	    .key = BYTES("k"),
	    .value = bytes,
	    .delta = offset};
}

static void
set_bit(uint64_t offset, int64_t bit)
{
	struct buffer fields = {0};

	bit_field_append(&fields,
	    &(struct bit_field){.op = BIT_FIELD_SET,
		.width = 1,
		.offset = offset,
		.number = bit});
	CU_ASSERT_EQUAL(send((struct command){.op = COMMAND_BITS,
			    .value = buffer_slice(&fields)}),
	    GROUP_APPLIED);
	buffer_deinit(&fields);
}

static struct entry
stored_entry(void)
{
	struct entry entry = {0};

	CU_ASSERT_TRUE(apply_fixture_find(&fixture, "k", &entry));
	return entry;
}

/* Returns an empty slice if the chunk is absent. */
static struct slice
stored_chunk(uint32_t number)
{
	struct large_key key =
	    large_bucket_key(large_version(stored_entry().value), number);
	struct arena memory = {0};
	struct slice placed;
	struct entry entry;
	bool found;

	CU_ASSERT_TRUE(key_space_place(apply_spaces(fixture.apply),
	    ELEMENTS_DATABASE, large_key_slice(&key), &memory, &placed));
	found = map_store_find(&fixture.map, placed, fixture.now_ms, &entry);
	arena_deinit(&memory);
	return found ? entry.value : SLICE_EMPTY;
}

static void
the_stored_bytes_never_change(void)
{
	start_with_chunks();
	CU_ASSERT_EQUAL(apply_features(fixture.apply), 0x8f);
	CU_ASSERT_EQUAL(send(overwrite(1, BYTES("a"))), GROUP_APPLIED);
	CU_ASSERT_EQUAL(send(overwrite(18434, BYTES("bc"))), GROUP_APPLIED);
	CU_ASSERT_EQUAL(stored_entry().type, 7);
	CU_ASSERT_TRUE(slice_equal(stored_entry().value,
	    BYTES("\x27\x07\0\0\0\0\0\0\0\x02\x84\x90\x01")));
	CU_ASSERT_TRUE(slice_equal(stored_chunk(0), BYTES("\0a")));
	CU_ASSERT_EQUAL(stored_chunk(1).size, 0);
	CU_ASSERT_TRUE(slice_equal(stored_chunk(9), BYTES("\0\0bc")));
	apply_fixture_deinit(&fixture);
}

static void
only_a_change_over_the_limit_with_the_feature_makes_chunks(void)
{
	const uint64_t last_bit = (uint64_t)STRING_INLINE_BYTES_MAX * 8 - 1;

	start_with_chunks();
	set_bit(last_bit, 1);
	CU_ASSERT_EQUAL(stored_entry().type, VALUE_STRING);
	set_bit(last_bit + 1, 0);
	CU_ASSERT_EQUAL(stored_entry().type, VALUE_CHUNKED_STRING);
	apply_fixture_deinit(&fixture);

	apply_fixture_init(&fixture, 1);
	set_bit(last_bit + 1, 1);
	CU_ASSERT_EQUAL(stored_entry().type, VALUE_STRING);
	CU_ASSERT_EQUAL(send(command_enable_chunks()), GROUP_APPLIED);
	set_bit(last_bit + 1, 1);
	CU_ASSERT_FALSE(result.affected);
	CU_ASSERT_EQUAL(stored_entry().type, VALUE_STRING);
	set_bit(0, 1);
	CU_ASSERT_EQUAL(stored_entry().type, VALUE_CHUNKED_STRING);
	CU_ASSERT_TRUE(slice_equal(stored_chunk(8), BYTES("\x80")));
	apply_fixture_deinit(&fixture);
}

static void
an_edit_of_the_longest_string_touches_one_chunk(void)
{
	size_t get_count;
	size_t record_count;

	start_with_chunks();
	set_bit((uint64_t)VALUE_BYTES_MAX * 8 - 1, 1);
	get_count = fixture.map.get_count;
	record_count = fixture.map.record_count;
	set_bit(12345678, 1);
	CU_ASSERT_TRUE(fixture.map.get_count - get_count <= 3);
	CU_ASSERT_EQUAL(fixture.map.record_count, record_count + 1);
	CU_ASSERT_EQUAL(
	    send(overwrite(COMMAND_AT_END, BYTES("x"))), GROUP_OVERFLOW);
	apply_fixture_deinit(&fixture);
}

static void
a_failed_group_leaves_the_chunks_unchanged(void)
{
	const struct command edit = overwrite(2047, BYTES("xy"));

	start_with_chunks();
	CU_ASSERT_EQUAL(send(overwrite(20000, BYTES("a"))), GROUP_APPLIED);
	apply_fixture_add(&fixture, &edit);
	CU_ASSERT_EQUAL(
	    send((struct command){.op = COMMAND_INCREMENT}), GROUP_NOT_INTEGER);
	CU_ASSERT_EQUAL(stored_chunk(0).size + stored_chunk(1).size, 0);
	apply_fixture_deinit(&fixture);
}

static void
malformed_metadata_is_refused(void)
{
	const struct slice malformed[] = {
	    BYTES("\x27\x07\0\0\0\0\0\0\0\x02"),
	    BYTES("\x27\x07\0\0\0\0\0\0\0\x02\x84\x90\x01\0"),
	    BYTES("\x27\x07\0\0\0\0\0\0\0\x02\x81\x80\x80\x08"),
	    BYTES("\x47\x07\0\0\0\0\0\0\0\x02\x84\x90\x01"),
	};
	struct chunked_string string;
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(malformed); i++)
		CU_ASSERT_EQUAL(
		    chunked_string_open(malformed[i], &string, &err),
		    STATUS_CORRUPT);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_stored_bytes_never_change),
	    SUITE_CASE(
		only_a_change_over_the_limit_with_the_feature_makes_chunks),
	    SUITE_CASE(an_edit_of_the_longest_string_touches_one_chunk),
	    SUITE_CASE(a_failed_group_leaves_the_chunks_unchanged),
	    SUITE_CASE(malformed_metadata_is_refused),
	};

	return suite_run(
	    "chunked_value", cases, SUITE_COUNT(cases), argc, argv);
}
