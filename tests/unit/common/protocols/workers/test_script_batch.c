/* test_script_batch - scripts as a batch that by itself changes nothing. */
#include "common/protocols/workers/script_batch.h"

#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "tests/support/suite.h"

static const struct batch_origin origin = {.writer = {1}, .number = 1};

static struct batch
decode(struct batch_builder *builder)
{
	struct batch batch;
	struct error err;

	ASSERT_OK(batch_decode(
		      batch_builder_finish(builder, &origin, 0), &batch, &err),
	    &err);
	return batch;
}

static void
is_known_again_and_fails_first(void)
{
	struct batch_builder builder = {0};
	struct batch_cursor cursor;
	struct command command;
	struct batch batch;
	struct slice scripts;
	bool group_end;

	CU_ASSERT_TRUE(script_batch_add(&builder, slice_of_string("two")));
	batch = decode(&builder);
	CU_ASSERT_TRUE(script_batch_find(&batch, &scripts));
	CU_ASSERT_TRUE(slice_equal(scripts, slice_of_string("two")));
	/* The key is never written: this condition guards each PUT of it. */
	cursor = batch_cursor_at_start(&batch);
	CU_ASSERT_TRUE(batch_cursor_next(&cursor, &command, &group_end));
	CU_ASSERT_EQUAL(command.flags, COMMAND_IF_PRESENT);
	CU_ASSERT_FALSE(group_end);
	CU_ASSERT_TRUE(script_batch_may_be(batch.bytes));
	CU_ASSERT_TRUE(script_batch_add_placeholder(&builder));
	batch = decode(&builder);
	CU_ASSERT_TRUE(script_batch_find(&batch, &scripts));
	/* Another group in the batch might write what the scripts read. */
	CU_ASSERT_TRUE(script_batch_add(&builder, slice_of_string("more")));
	batch = decode(&builder);
	CU_ASSERT_FALSE(script_batch_find(&batch, &scripts));
	batch_builder_deinit(&builder);
}

static void
others_are_none(void)
{
	static const struct command first[] = {
	    {.op = COMMAND_CHECK, .flags = COMMAND_IF_PRESENT, .database = 1},
	    {.op = COMMAND_CHECK,
		.flags = COMMAND_IF_ABSENT,
		.database = SYSTEM_DATABASE},
	    {.op = COMMAND_DELETE, .database = SYSTEM_DATABASE},
	};
	struct command second = {
	    .op = COMMAND_PUT, .key = slice_of_string("scripts")};

	for (size_t i = 0; i < SUITE_COUNT(first); i++) {
		struct batch_builder builder = {0};
		struct command command = first[i];
		struct batch batch;
		struct slice scripts;

		command.key = second.key;
		CU_ASSERT_TRUE(batch_builder_add(&builder, &command));
		CU_ASSERT_TRUE(batch_builder_add(&builder, &second));
		batch_builder_end_group(&builder);
		batch = decode(&builder);
		CU_ASSERT_FALSE(script_batch_may_be(batch.bytes));
		CU_ASSERT_FALSE(script_batch_find(&batch, &scripts));
		batch_builder_deinit(&builder);
	}
}

static void
too_much_is_refused_and_leaves_nothing(void)
{
	static const uint8_t bytes[SCRIPT_BATCH_BYTES_MAX + 1];
	struct batch_builder builder = {0};

	CU_ASSERT_FALSE(
	    script_batch_add(&builder, slice_of(bytes, sizeof(bytes))));
	CU_ASSERT_EQUAL(builder.end.command_count, 0);
	CU_ASSERT_TRUE(
	    script_batch_add(&builder, slice_of(bytes, sizeof(bytes) - 1)));
	batch_builder_deinit(&builder);
}

static void
the_reply_is_what_the_last_command_returns(void)
{
	struct reply_command commands[] = {{.affected = true},
	    {.affected = true, .has_old = true, .old = slice_of_string("r")}};
	struct reply_builder builder;
	struct buffer buffer = {0};
	struct reply_cursor cursor;
	struct reply_group group;
	struct reply reply;
	struct slice got;
	struct error err;

	reply_builder_start(&builder, &buffer, 1, 1, 2);
	reply_builder_begin_group(&builder, 2);
	reply_builder_add(&builder, &commands[0]);
	reply_builder_add(&builder, &commands[1]);
	reply_builder_end_group(&builder);
	reply_builder_begin_group(&builder, 2);
	reply_builder_fail_group(
	    &builder, GROUP_CONDITION_FAILED, 0, &(struct reply_command){0});
	reply_builder_end_group(&builder);
	ASSERT_OK(
	    reply_decode(reply_builder_finish(&builder), &reply, &err), &err);
	cursor = reply_cursor_at_start(&reply);
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&cursor, &group));
	CU_ASSERT_FALSE(script_batch_is_untouched(&group));
	CU_ASSERT_TRUE(script_batch_reply(&group, cursor, &got));
	CU_ASSERT_TRUE(slice_equal(got, slice_of_string("r")));
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&cursor, &group));
	CU_ASSERT_TRUE(script_batch_is_untouched(&group));
	CU_ASSERT_FALSE(script_batch_reply(&group, cursor, &got));
	buffer_deinit(&buffer);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(is_known_again_and_fails_first),
	    SUITE_CASE(others_are_none),
	    SUITE_CASE(too_much_is_refused_and_leaves_nothing),
	    SUITE_CASE(the_reply_is_what_the_last_command_returns),
	};

	return suite_run("script_batch", cases, SUITE_COUNT(cases), argc, argv);
}
