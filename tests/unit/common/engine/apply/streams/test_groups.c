/* The stored bytes and the format feature of consumer groups. */
#include "common/codec/append.h"
#include "common/engine/command/features.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/group_table.h"
#include "common/engine/types/large.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

#define ENTRY_COUNT 120
#define TIME_MS 1700000000000

static struct apply_fixture fixture;

/* The mutations, their results and the stored entries, each after its size. */
static struct buffer transcript;

static struct command
command_of(struct slice mutation)
{
	return (struct command){.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("s"),
	    .value = mutation,
	    .delta = elements_rules(mutation)};
}

/* Applies and frees a mutation, and returns the integer of its result. */
static int64_t
apply_mutation(struct buffer *mutation)
{
	const struct command command = command_of(buffer_slice(mutation));
	struct reply_command result;

	CU_ASSERT_TRUE(elements_check(command.value));
	CU_ASSERT_EQUAL(
	    apply_fixture_one(&fixture, &command, &result), GROUP_APPLIED);
	sized_append(&transcript, command.value);
	sized_append(&transcript, result.old);
	buffer_deinit(mutation);
	return result.integer;
}

static int64_t
apply_change(struct group_change change)
{
	struct buffer mutation = {0};

	change.group = slice_of_string("g");
	change.now_ms = TIME_MS;
	group_change_encode(&change, &mutation);
	return apply_mutation(&mutation);
}

static void
append_ids(struct buffer *row, uint64_t count, struct slice value)
{
	uint8_t id[STREAM_ID_BYTES];

	for (uint64_t i = 1; i <= count; i++) {
		stream_id_store(id, (struct stream_id){i, 0});
		ordered_add(row, VALUE_STREAM, slice_of(id, sizeof(id)), value);
	}
}

static struct slice
find_entry(unsigned database, struct slice key, struct arena *memory)
{
	struct entry entry = {0};

	CU_ASSERT_TRUE(key_space_place(
	    apply_spaces(fixture.apply), database, key, memory, &key));
	return map_store_find(
		   &fixture.map, key, apply_clock_ms(fixture.apply), &entry)
	    ? entry.value
	    : SLICE_EMPTY;
}

static void
transcribe_tree(uint64_t record_count)
{
	struct arena memory = {0};
	struct slice head = find_entry(0, slice_of_string("s"), &memory);
	struct large large;

	CU_ASSERT_TRUE_FATAL(large_open(head, &large));
	CU_ASSERT_EQUAL(large.record_count, record_count);
	sized_append(&transcript, head);
	for (uint32_t node = 0; node < large.next; node++) {
		struct large_key key = large_node_key(large.version, node);

		sized_append(&transcript,
		    find_entry(
			ELEMENTS_DATABASE, large_key_slice(&key), &memory));
	}
	arena_deinit(&memory);
}

static void
mutations_results_and_nodes_keep_their_bytes(void)
{
	struct buffer mutation = {0};
	struct buffer ids = {0};

	apply_fixture_init(&fixture, 1);
	(void)apply_change((struct group_change){.op = ORDERED_GROUP,
	    .options = GROUP_MAKE_STREAM,
	    .count = ENTRIES_READ_UNKNOWN});
	elements_begin_value(&mutation, VALUE_STREAM, true);
	append_ids(&mutation, ENTRY_COUNT, slice_of_string("\1f\1v"));
	(void)apply_mutation(&mutation);
	(void)apply_change((struct group_change){
	    .op = ORDERED_DELIVER, .consumer = slice_of_string("a")});
	(void)apply_change((struct group_change){.op = ORDERED_DELIVER,
	    .variant = DELIVER_AUTOCLAIM,
	    .consumer = slice_of_string("b"),
	    .count = 30,
	    .delivered_ms = -1});
	append_ids(&ids, 20, SLICE_EMPTY);
	CU_ASSERT_EQUAL(apply_change((struct group_change){
			    .op = ORDERED_ACK, .ids = buffer_slice(&ids)}),
	    20);
	transcribe_tree(3 + 2 * (ENTRY_COUNT - 20));
	golden_compare("consumer-groups", buffer_slice(&transcript));
	buffer_deinit(&ids);
	buffer_deinit(&transcript);
	apply_fixture_deinit(&fixture);
}

static void
a_replace_needs_the_feature_only_with_records(void)
{
	for (int has_group = 0; has_group < 2; has_group++) {
		struct buffer mutation = {0};
		struct command command;

		elements_begin_value(&mutation, VALUE_STREAM, false);
		if (has_group)
			group_record_append(&mutation,
			    &(struct group_record){.kind = RECORD_GROUP});
		stream_state_append(&mutation, &(struct stream_state){0});
		command = command_of(buffer_slice(&mutation));
		CU_ASSERT_TRUE(elements_check(command.value));
		CU_ASSERT_EQUAL(command_features(&command),
		    FEATURES_NUMBERED | (has_group ? FEATURE_GROUPS : 0u));
		buffer_deinit(&mutation);
	}
}

static void
a_pending_entry_that_lost_its_group_gets_one(void)
{
	struct group_table table = {0};
	struct buffer row = {0};

	group_record_append(&row,
	    &(struct group_record){.kind = RECORD_PENDING,
		.group = slice_of_string("g"),
		.consumer = slice_of_string("c")});
	group_record_append(&row,
	    &(struct group_record){
		.kind = RECORD_OWNED, .group = slice_of_string("orphan")});
	/* This one contradicts the pending entry, which has another owner. */
	group_record_append(&row,
	    &(struct group_record){.kind = RECORD_OWNED,
		.group = slice_of_string("g"),
		.consumer = slice_of_string("d")});
	group_table_load(&table, buffer_slice(&row));
	CU_ASSERT_EQUAL_FATAL(table.count, 4);
	for (size_t i = 0; i < table.count; i++) {
		struct group_record record = group_table_at(&table, i);

		CU_ASSERT_EQUAL(record.kind, RECORD_GROUP + i);
		CU_ASSERT_TRUE(slice_equal(record.group, slice_of_string("g")));
	}
	group_table_deinit(&table);
	buffer_deinit(&row);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(mutations_results_and_nodes_keep_their_bytes),
	    SUITE_CASE(a_replace_needs_the_feature_only_with_records),
	    SUITE_CASE(a_pending_entry_that_lost_its_group_gets_one),
	};

	return suite_run("groups", cases, SUITE_COUNT(cases), argc, argv);
}
