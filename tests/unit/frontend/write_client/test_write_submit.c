#include "common/loop/loop.h"
#include "frontend/write_client/write_submit.h"
#include "tests/support/suite.h"

static void
on_result(void *context, void *token, const struct write_result *result)
{
	CU_FAIL("no result is due");
}

static void
copied_groups_move_to_a_new_batch_as_a_whole(void)
{
	/* The loop never runs, so the client keeps its batches. */
	const struct write_client_options options = {
	    .path = "/nonexistent/sink",
	    .bytes_max = 1 << 20,
	    .wait_ms = 1000,
	    .on_result = on_result};
	const struct command range = {
	    .op = COMMAND_DELETE_RANGE, .key = slice_of_string("a")};
	struct loop *loop = loop_create();
	struct batch_builder groups = {0};
	struct write_client *client;
	struct batch_builder *batch;
	struct error err;

	ASSERT_OK(write_client_create(loop, &options, &client, &err), &err);
	for (unsigned i = 0; i < BATCH_RANGES_MAX - 1; i++) {
		CU_ASSERT_TRUE(batch_builder_add(&groups, &range));
		batch_builder_end_group(&groups);
	}
	CU_ASSERT_TRUE(write_submit_batch(client, &groups, NULL));
	ASSERT_OK(write_client_begin(client, &batch, &err), &err);
	/* Only the first of these groups fits the open batch. */
	CU_ASSERT_TRUE(write_submit_batch(client, &groups, NULL));
	CU_ASSERT_EQUAL(batch->end.command_count, BATCH_RANGES_MAX - 1);
	ASSERT_OK(write_client_begin(client, &batch, &err), &err);
	CU_ASSERT_EQUAL(batch->end.group_count, BATCH_RANGES_MAX - 1);
	batch_builder_deinit(&groups);
	write_client_close(client);
	loop_close(loop);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(copied_groups_move_to_a_new_batch_as_a_whole),
	};

	return suite_run("write_submit", cases, SUITE_COUNT(cases), argc, argv);
}
