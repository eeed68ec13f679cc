/* test_command - the features of batch version 2 other than databases. */
#include "common/engine/command/batch.h"
#include "common/engine/command/command.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "tests/support/suite.h"

#define KEY                              \
	{                                \
		(const uint8_t *)"k", 1, \
	}

static const struct batch_origin origin = {.writer = {1}, .number = 1};

/* The commands that need version 2. */
static const struct command newer[] = {
    {.op = COMMAND_CHECK,
	.flags = COMMAND_IF_SEQUENCE,
	.key = {(const uint8_t *)"c", 1},
	.sequence = 5},
    {.op = COMMAND_OVERWRITE,
	.flags = COMMAND_IF_CHECKED,
	.database = 1,
	.key = {(const uint8_t *)"o", 1},
	.value = {(const uint8_t *)"x", 1},
	.delta = COMMAND_AT_END},
    {.op = COMMAND_BITS,
	.key = {(const uint8_t *)"b", 1},
	.value = {(const uint8_t *)"\0\1\7", 3}},
    {.op = COMMAND_ADD,
	.key = {(const uint8_t *)"a", 1},
	.value = {(const uint8_t *)"0.5", 3}},
    {.op = COMMAND_COMBINE,
	.key = {(const uint8_t *)"d", 1},
	.value = {(const uint8_t *)"\1b\1c", 4},
	.delta = COMBINE_XOR},
};

static void
newer_operations_have_their_golden_bytes(void)
{
	/* clang-format off */
	static const uint8_t golden[] = {
	    0x58, 0x04, 0x00, 0x01, 0x00, 0x63, 0x05,
	    0x79, 0x00, 0x08, 0x01, 0x01, 0x01, 0x6f, 0x78, 0x01,
	    0x4a, 0x01, 0x03, 0x62, 0x00, 0x01, 0x07, 0x00,
	    0x4b, 0x01, 0x03, 0x61, 0x30, 0x2e, 0x35, 0x00,
	    0x4c, 0x01, 0x04, 0x64, 0x01, 0x62, 0x01, 0x63, 0x04,
	};
	/* clang-format on */
	struct batch_builder builder = {0};
	struct batch_cursor cursor;
	struct command command;
	struct batch batch;
	struct error err;
	bool group_end;

	for (size_t i = 0; i < SUITE_COUNT(newer); i++) {
		CU_ASSERT_TRUE_FATAL(batch_builder_add(&builder, &newer[i]));
		batch_builder_end_group(&builder);
	}
	ASSERT_OK(batch_decode(
		      batch_builder_finish(&builder, &origin, 0), &batch, &err),
	    &err);
	CU_ASSERT_EQUAL(batch.features, FEATURE_SPACES);
	CU_ASSERT_TRUE(batch.reads);
	CU_ASSERT_TRUE(
	    slice_equal(batch.commands, slice_of(golden, sizeof(golden))));
	cursor = batch_cursor_at_start(&batch);
	for (size_t i = 0; i < SUITE_COUNT(newer); i++) {
		CU_ASSERT_TRUE_FATAL(
		    batch_cursor_next(&cursor, &command, &group_end));
		CU_ASSERT_EQUAL(command.op, newer[i].op);
		CU_ASSERT_EQUAL(command.flags, newer[i].flags);
		CU_ASSERT_EQUAL(command.database, newer[i].database);
		CU_ASSERT_EQUAL(command.sequence, newer[i].sequence);
		CU_ASSERT_EQUAL(command.delta, newer[i].delta);
		CU_ASSERT_TRUE(slice_equal(command.value, newer[i].value));
	}
	batch_builder_deinit(&builder);
}

static void
changes_that_make_no_sense_are_refused(void)
{
	static const uint8_t collect[1 + 8 + 8 + 1] = {0x19};
	static const struct command commands[] = {
	    {.op = COMMAND_CHECK,
		.key = KEY,
		.value = {(const uint8_t *)"v", 1}},
	    {.op = COMMAND_OVERWRITE, .key = KEY, .delta = -2},
	    {.op = COMMAND_OVERWRITE,
		.key = KEY,
		.value = {(const uint8_t *)"v", 1},
		.delta = VALUE_BYTES_MAX},
	    {.op = COMMAND_BITS, .key = KEY},
	    {.op = COMMAND_BITS,
		.key = KEY,
		.value = {(const uint8_t *)"\0", 1}},
	    {.op = COMMAND_ADD, .key = KEY},
	    {.op = COMMAND_ADD,
		.key = KEY,
		.value = {(const uint8_t *)"1", 1},
		.delta = 1},
	    {.op = COMMAND_COMBINE, .key = KEY},
	    {.op = COMMAND_COMBINE,
		.key = KEY,
		.value = {(const uint8_t *)"\0", 1}},
	    {.op = COMMAND_COMBINE,
		.key = KEY,
		.value = {(const uint8_t *)"\1a", 2},
		.delta = 4},
	    {.op = COMMAND_COMBINE,
		.key = KEY,
		.value = {(const uint8_t *)"\1a\1b", 4},
		.delta = COMBINE_NOT},
	    {.op = COMMAND_ELEMENTS, .key = KEY, .delta = 1},
	    /* PUT, and no REPLACE */
	    {.op = COMMAND_ELEMENTS,
		.flags = COMMAND_EXPIRY_RELATIVE,
		.key = KEY,
		.value = {(const uint8_t *)"\x20\1a", 3},
		.expiry_ms = 1,
		.delta = 1},
	    /* Later rules are in a later version of a batch. */
	    {.op = COMMAND_ELEMENTS,
		.key = KEY,
		.value = {(const uint8_t *)"\x20\1a", 3},
		.delta = ELEMENTS_RULES_MAX + 1},
	    /* COLLECT, by the first rules, and cut short */
	    {.op = COMMAND_ELEMENTS,
		.key = KEY,
		.value = {collect, sizeof(collect)},
		.delta = ELEMENTS_RULES},
	    {.op = COMMAND_ELEMENTS,
		.key = KEY,
		.value = {collect, sizeof(collect) - 1},
		.delta = ELEMENTS_RULES_MAX},
	    {.op = COMMAND_ELEMENTS + 1, .key = KEY},
	};

	for (size_t i = 0; i < SUITE_COUNT(commands); i++) {
		struct error err;

		CU_ASSERT_EQUAL(
		    command_check(&commands[i], &err), STATUS_INVALID);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(newer_operations_have_their_golden_bytes),
	    SUITE_CASE(changes_that_make_no_sense_are_refused),
	};

	return suite_run("command", cases, SUITE_COUNT(cases), argc, argv);
}
