#include "common/loop/loop.h"
#include "frontend/core/store/expiry_index.h"
#include "frontend/write_client/write_submit.h"
#include "tests/support/suite.h"

static void
on_result(void *context, void *token, const struct write_result *result)
{
	CU_FAIL("no result is due");
}

/* The index is sent again after a refusal, and the open batch may be full. */
static void
write_is_one_group_in_a_new_batch_and_can_be_repeated(void)
{
	/* The loop never runs, so the client keeps its batches. */
	const struct write_client_options options = {
	    .path = "/nonexistent/sink",
	    .bytes_max = 1 << 20,
	    .wait_ms = 1000,
	    .on_result = on_result};
	const struct command range = {
	    .op = COMMAND_DELETE_RANGE, .key = slice_of_string("a")};
	const struct command cursor = {
	    .op = COMMAND_PUT, .key = slice_of_string("cursor")};
	struct loop *loop = loop_create();
	struct write_client *client;
	struct batch_builder *batch;
	struct expiry_index index;
	struct error err;

	ASSERT_OK(write_client_create(loop, &options, &client, &err), &err);
	for (unsigned i = 0; i < BATCH_RANGES_MAX; i++)
		ASSERT_OK(
		    write_submit_group(client, &range, 1, NULL, &err), &err);
	expiry_index_init(&index, NULL, NULL);
	expiry_index_clear(&index);
	for (unsigned sent = 1; sent <= 2; sent++) {
		CU_ASSERT_TRUE(
		    expiry_index_send(&index, client, &cursor, NULL));
		ASSERT_OK(write_client_begin(client, &batch, &err), &err);
		CU_ASSERT_EQUAL(batch->end.group_count, sent);
		CU_ASSERT_EQUAL(batch->end.command_count, 3 * sent);
	}
	expiry_index_deinit(&index);
	write_client_close(client);
	loop_close(loop);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(write_is_one_group_in_a_new_batch_and_can_be_repeated),
	};

	return suite_run("expiry_index", cases, SUITE_COUNT(cases), argc, argv);
}
