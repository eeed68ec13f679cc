/* The time of the next expiry, among the deadlines that were noted. */
#include <string.h>

#include "common/engine/command/batch.h"
#include "common/engine/shard/move_step.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "replicator/writes/deadlines.h"
#include "tests/support/suite.h"

#define WALL_MS 1800000000000
#define FAR_MS ((uint64_t)DEADLINE_PERIODS * DEADLINE_PERIOD_MS)

static void
note_command(
    struct deadlines *deadlines, struct command command, uint64_t now_ms)
{
	const struct batch_origin origin = {.writer = {9}, .number = 1};
	struct batch_builder builder = {0};
	struct batch batch;
	struct error err;

	CU_ASSERT_TRUE_FATAL(batch_builder_add(&builder, &command));
	batch_builder_end_group(&builder);
	ASSERT_OK(batch_decode(
		      batch_builder_finish(&builder, &origin, 0), &batch, &err),
	    &err);
	if (deadlines_may_be_in(&batch))
		deadlines_note(deadlines, &batch, now_ms, WALL_MS);
	batch_builder_deinit(&builder);
}

/* A batch that sets one deadline, at `now_ms`. */
static void
note(struct deadlines *deadlines, unsigned flags, int64_t expiry_ms,
    uint64_t now_ms)
{
	note_command(deadlines,
	    (struct command){.op = COMMAND_PUT,
		.flags = (uint16_t)flags,
		.key = slice_of("k", 1),
		.expiry_ms = expiry_ms},
	    now_ms);
}

/* Notes the mutation of a hash at the time 1000, and frees it. */
static void
note_mutation(struct deadlines *deadlines, struct buffer *mutation)
{
	note_command(deadlines,
	    (struct command){.op = COMMAND_ELEMENTS,
		.key = slice_of("k", 1),
		.value = buffer_slice(mutation),
		.delta = elements_rules(buffer_slice(mutation))},
	    1000);
	buffer_deinit(mutation);
}

static void
expect_soon_after(const struct deadlines *deadlines, uint64_t end_ms)
{
	uint64_t next_ms = deadlines_next_ms(deadlines);

	CU_ASSERT_TRUE(next_ms >= end_ms + DEADLINE_PERIOD_MS);
	CU_ASSERT_TRUE(next_ms <= end_ms + 2 * DEADLINE_PERIOD_MS);
}

static void
each_is_told_soon_after_its_end(void)
{
	struct deadlines deadlines = {.passed = 0};

	CU_ASSERT_EQUAL(deadlines_next_ms(&deadlines), UINT64_MAX);
	note(&deadlines, 0, 0, 123456);
	CU_ASSERT_EQUAL(deadlines_next_ms(&deadlines), UINT64_MAX);
	note(&deadlines, COMMAND_EXPIRY_RELATIVE, 5000, 123456);
	note(&deadlines, COMMAND_EXPIRY_ABSOLUTE, WALL_MS + 60, 123459);
	expect_soon_after(&deadlines, 123519);
	deadlines_pass(&deadlines, 123519);
	expect_soon_after(&deadlines, 123519);
	deadlines_pass(&deadlines, deadlines_next_ms(&deadlines));
	expect_soon_after(&deadlines, 128456);
	deadlines_pass(&deadlines, deadlines_next_ms(&deadlines));
	CU_ASSERT_EQUAL(deadlines_next_ms(&deadlines), UINT64_MAX);
}

static void
far_ones_and_past_ones_are_none(void)
{
	struct deadlines deadlines = {.passed = 0};

	note(&deadlines, COMMAND_EXPIRY_RELATIVE, (int64_t)FAR_MS, 1000000);
	note(&deadlines, COMMAND_EXPIRY_RELATIVE, INT64_MAX, 1000000);
	note(&deadlines, COMMAND_EXPIRY_ABSOLUTE, WALL_MS - 1, 1000000);
	CU_ASSERT_EQUAL(deadlines_next_ms(&deadlines), UINT64_MAX);
	note(
	    &deadlines, COMMAND_EXPIRY_RELATIVE, (int64_t)FAR_MS - 50, 1000000);
	expect_soon_after(&deadlines, 1000000 + FAR_MS - 50);
	/* Long afterwards nothing is left of it. */
	deadlines_pass(&deadlines, 1000000 + 5 * FAR_MS);
	CU_ASSERT_EQUAL(deadlines_next_ms(&deadlines), UINT64_MAX);
}

static void
the_deadlines_of_hash_fields_count(void)
{
	const struct hash_field field = {
	    .name = slice_of("f", 1), .deadline_ms = WALL_MS + 300};
	struct deadlines deadlines = {.passed = 0};
	struct buffer mutation = {0};

	field_change_begin(&mutation,
	    &(struct field_change){.op = ELEMENTS_SET_FIELDS,
		.flags = FIELD_RELATIVE,
		.time_ms = 700});
	hash_field_append(&mutation, VALUE_HASH, &field);
	note_mutation(&deadlines, &mutation);
	expect_soon_after(&deadlines, 1700);
	elements_begin(&mutation, ELEMENTS_REPLACE, VALUE_TIMED_HASH);
	hash_field_append(&mutation, VALUE_TIMED_HASH, &field);
	note_mutation(&deadlines, &mutation);
	expect_soon_after(&deadlines, 1300);
}

/* Notes a piece of a move at the time 1000. */
static void
note_imported(struct deadlines *deadlines, const struct move_entry *entry)
{
	struct move_step piece = {
	    .kind = SLOTS_PIECE, .id = {1, 1}, .after = {.start = 1}};
	struct buffer entries = {0};
	struct buffer bytes = {0};

	move_entry_encode(entry, &entries);
	piece.entries = buffer_slice(&entries);
	note_command(deadlines, move_step_encode(&piece, &bytes), 1000);
	buffer_deinit(&entries);
	buffer_deinit(&bytes);
}

static void
the_deadlines_of_imported_keys_count(void)
{
	struct deadlines deadlines = {.passed = 0};

	note_imported(&deadlines,
	    &(struct move_entry){
		.key = slice_of("k", 1), .deadline_ms = WALL_MS + 300});
	expect_soon_after(&deadlines, 1300);
}

static void
the_deadlines_of_imported_fields_count(void)
{
	static const uint8_t header[] = {VALUE_TIMED_HASH, 2};
	struct move_entry inline_hash = {
	    .key = slice_of("k", 1), .type = VALUE_HASH};
	struct move_entry bucket = {.version = 7, .type = VALUE_HASH};
	struct move_entry string = {.key = slice_of("k", 1)};
	struct hash_field field = {
	    .name = slice_of("f", 1), .deadline_ms = WALL_MS + 700};
	struct deadlines deadlines = {.passed = 0};
	struct buffer value = {0};

	buffer_append_slice(&value, slice_of(header, sizeof(header)));
	hash_field_append(&value, VALUE_TIMED_HASH, &field);
	field.name = slice_of("g", 1);
	field.deadline_ms = WALL_MS + 300;
	hash_field_append(&value, VALUE_TIMED_HASH, &field);
	inline_hash.value = bucket.value = string.value = buffer_slice(&value);

	note_imported(&deadlines, &string);
	CU_ASSERT_EQUAL(deadlines_next_ms(&deadlines), UINT64_MAX);
	for (int i = 0; i < 2; i++) {
		memset(&deadlines, 0, sizeof(deadlines));
		note_imported(&deadlines, i == 0 ? &inline_hash : &bucket);
		expect_soon_after(&deadlines, 1300);
		deadlines_pass(&deadlines, 1400);
		expect_soon_after(&deadlines, 1700);
	}
	buffer_deinit(&value);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_is_told_soon_after_its_end),
	    SUITE_CASE(far_ones_and_past_ones_are_none),
	    SUITE_CASE(the_deadlines_of_hash_fields_count),
	    SUITE_CASE(the_deadlines_of_imported_keys_count),
	    SUITE_CASE(the_deadlines_of_imported_fields_count),
	};

	return suite_run("deadlines", cases, SUITE_COUNT(cases), argc, argv);
}
