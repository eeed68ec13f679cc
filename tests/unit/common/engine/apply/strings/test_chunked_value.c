/* Chunked strings: when they are made, their stored bytes, and their costs. */
#include "common/engine/command/bit_field.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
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
a_shorter_string_gets_chunks_only_with_apply_v5(void)
{
	const uint64_t last_bit = UINT64_C(5120) * 8 - 1;

	for (unsigned has_feature = 0; has_feature < 2; has_feature++) {
		start_with_chunks();
		CU_ASSERT_EQUAL(send(has_feature ? command_enable_apply_v5()
						 : command_enable_apply_v4()),
		    GROUP_APPLIED);
		set_bit(last_bit, 1);
		CU_ASSERT_EQUAL(stored_entry().type, VALUE_STRING);
		set_bit(last_bit + 1, 1);
		CU_ASSERT_EQUAL(stored_entry().type,
		    has_feature ? VALUE_CHUNKED_STRING : VALUE_STRING);
		apply_fixture_deinit(&fixture);
	}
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

/* Detached strings */

#define HOUR_MS 3600000

static uint8_t long_bytes[1 << 20];

static void
start_with_detaching(void)
{
	start_with_chunks();
	CU_ASSERT_EQUAL(send(command_enable_apply_v2()), GROUP_APPLIED);
	for (size_t i = 0; i < sizeof(long_bytes); i++)
		long_bytes[i] = (uint8_t)(i % 251);
}

static void
put_string(size_t size)
{
	CU_ASSERT_EQUAL(send((struct command){.op = COMMAND_PUT,
			    .value = slice_of(long_bytes, size)}),
	    GROUP_APPLIED);
}

/* Returns the type of the entry after an EXPIRE. */
static enum value_type
expire(void)
{
	CU_ASSERT_EQUAL(send((struct command){.op = COMMAND_EXPIRE,
			    .flags = COMMAND_EXPIRY_RELATIVE,
			    .expiry_ms = HOUR_MS}),
	    GROUP_APPLIED);
	CU_ASSERT_EQUAL(stored_entry().deadline_ms, fixture.now_ms + HOUR_MS);
	return stored_entry().type;
}

static void
rename_string(struct slice from, struct slice to)
{
	apply_fixture_add(&fixture,
	    &(struct command){.op = COMMAND_COPY, .key = to, .value = from});
	CU_ASSERT_EQUAL(
	    send((struct command){.op = COMMAND_DELETE, .key = from}),
	    GROUP_APPLIED);
}

static void
the_bytes_of_a_detached_string_never_change(void)
{
	start_with_detaching();
	put_string(sizeof(long_bytes));
	(void)expire();
	CU_ASSERT_TRUE(slice_equal(stored_entry().value,
	    BYTES("\x27\x09\0\0\0\0\0\0\0\x01\x80\x80\x40\x01")));
	CU_ASSERT_TRUE(slice_equal(
	    stored_chunk(0), slice_of(long_bytes, sizeof(long_bytes))));
	apply_fixture_deinit(&fixture);
}

static void
only_a_long_string_is_detached(void)
{
	const struct {
		size_t size;
		enum value_type first;
		enum value_type renewed;
	} rows[] = {
	    {16384, VALUE_STRING, VALUE_STRING},
	    {16385, VALUE_STRING, VALUE_CHUNKED_STRING},
	    {262144, VALUE_STRING, VALUE_CHUNKED_STRING},
	    {262145, VALUE_CHUNKED_STRING, VALUE_CHUNKED_STRING},
	};

	start_with_detaching();
	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		put_string(rows[i].size);
		CU_ASSERT_EQUAL(expire(), rows[i].first);
		CU_ASSERT_EQUAL(expire(), rows[i].renewed);
	}
	apply_fixture_deinit(&fixture);
}

static void
a_shorter_string_is_detached_only_with_apply_v5(void)
{
	for (unsigned has_feature = 0; has_feature < 2; has_feature++) {
		start_with_detaching();
		CU_ASSERT_EQUAL(send(has_feature ? command_enable_apply_v5()
						 : command_enable_apply_v4()),
		    GROUP_APPLIED);
		for (size_t size = 5120; size <= 5121; size++) {
			bool detaches = has_feature && size > 5120;

			put_string(size);
			CU_ASSERT_EQUAL(expire(), VALUE_STRING);
			CU_ASSERT_EQUAL(expire(),
			    detaches ? VALUE_CHUNKED_STRING : VALUE_STRING);
			CU_ASSERT_EQUAL(
			    send((struct command){.op = COMMAND_CHECK,
				.flags = COMMAND_RETURN_OLD}),
			    GROUP_APPLIED);
			CU_ASSERT_TRUE(slice_equal(
			    result.old, slice_of(long_bytes, size)));
		}
		apply_fixture_deinit(&fixture);
	}
}

static void
detaching_needs_both_features(void)
{
	const struct command features[] = {
	    command_enable_chunks(), command_enable_apply_v2()};

	for (size_t i = 0; i < SUITE_COUNT(features); i++) {
		apply_fixture_init(&fixture, 1);
		CU_ASSERT_EQUAL(send(features[i]), GROUP_APPLIED);
		put_string(sizeof(long_bytes));
		CU_ASSERT_EQUAL(expire(), VALUE_STRING);
		CU_ASSERT_EQUAL(expire(), VALUE_STRING);
		apply_fixture_deinit(&fixture);
	}
}

static enum status (*reserve_in_map)(
    void *context, const struct apply_need *need, struct error *err);
static size_t written_bytes;

static enum status
count_and_reserve(
    void *context, const struct apply_need *need, struct error *err)
{
	written_bytes += need->bytes;
	return reserve_in_map(context, need, err);
}

static void
deadlines_and_renames_write_a_long_string_once(void)
{
	start_with_detaching();
	put_string(sizeof(long_bytes));
	reserve_in_map = fixture.map.store.reserve;
	fixture.map.store.reserve = count_and_reserve;
	for (int i = 0; i < 10; i++) {
		rename_string(BYTES("k"), BYTES("other"));
		rename_string(BYTES("other"), BYTES("k"));
		(void)expire();
		CU_ASSERT_EQUAL(send((struct command){.op = COMMAND_PERSIST}),
		    GROUP_APPLIED);
		CU_ASSERT_EQUAL(stored_entry().deadline_ms, 0);
	}
	CU_ASSERT_EQUAL(written_bytes / sizeof(long_bytes), 1);
	CU_ASSERT_EQUAL(send((struct command){
			    .op = COMMAND_DELETE, .flags = COMMAND_RETURN_OLD}),
	    GROUP_APPLIED);
	CU_ASSERT_TRUE(
	    slice_equal(result.old, slice_of(long_bytes, sizeof(long_bytes))));
	apply_fixture_deinit(&fixture);
}

static void
an_edit_splits_a_detached_string(void)
{
	uint64_t version;

	start_with_detaching();
	put_string(sizeof(long_bytes));
	(void)expire();
	version = large_version(stored_entry().value);
	set_bit(0, 0);
	CU_ASSERT_FALSE(result.affected);
	CU_ASSERT_EQUAL(
	    send(overwrite(COMMAND_AT_END, BYTES("x"))), GROUP_APPLIED);
	CU_ASSERT_EQUAL(result.integer, sizeof(long_bytes) + 1);
	CU_ASSERT_NOT_EQUAL(large_version(stored_entry().value), version);
	CU_ASSERT_EQUAL(stored_entry().deadline_ms, fixture.now_ms + HOUR_MS);
	CU_ASSERT_TRUE(slice_equal(stored_chunk(1),
	    slice_of(long_bytes + STRING_CHUNK_BYTES, STRING_CHUNK_BYTES)));
	CU_ASSERT_TRUE(slice_equal(stored_chunk(512), BYTES("x")));
	apply_fixture_deinit(&fixture);
}

/* Returns true if the check was scheduled, and has found garbage. */
static bool
collect(uint64_t version, uint64_t due_ms)
{
	struct buffer mutation = {0};

	fixture.now_ms = due_ms;
	elements_collect(&mutation,
	    &(struct collection){.version = version,
		.due_ms = due_ms,
		.has_all = true,
		.is_last = true});
	CU_ASSERT_EQUAL(send((struct command){.op = COMMAND_ELEMENTS,
			    .value = buffer_slice(&mutation),
			    .delta = ELEMENTS_RULES_MAX}),
	    GROUP_APPLIED);
	buffer_deinit(&mutation);
	return result.affected;
}

static void
an_overwritten_string_is_collected_before_its_deadline(void)
{
	uint64_t version;

	start_with_detaching();
	put_string(sizeof(long_bytes));
	(void)expire();
	version = large_version(stored_entry().value);
	CU_ASSERT_FALSE(collect(version, fixture.now_ms + 4000));
	put_string(1);
	CU_ASSERT_TRUE(collect(version, fixture.now_ms + 8000));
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
	    SUITE_CASE(a_shorter_string_gets_chunks_only_with_apply_v5),
	    SUITE_CASE(an_edit_of_the_longest_string_touches_one_chunk),
	    SUITE_CASE(a_failed_group_leaves_the_chunks_unchanged),
	    SUITE_CASE(the_bytes_of_a_detached_string_never_change),
	    SUITE_CASE(only_a_long_string_is_detached),
	    SUITE_CASE(a_shorter_string_is_detached_only_with_apply_v5),
	    SUITE_CASE(detaching_needs_both_features),
	    SUITE_CASE(deadlines_and_renames_write_a_long_string_once),
	    SUITE_CASE(an_edit_splits_a_detached_string),
	    SUITE_CASE(an_overwritten_string_is_collected_before_its_deadline),
	    SUITE_CASE(malformed_metadata_is_refused),
	};

	return suite_run(
	    "chunked_value", cases, SUITE_COUNT(cases), argc, argv);
}
