/* test_checkpoint_message - the checkpoint message across releases. */
#include "common/ipc/checkpoint_message.h"
#include "tests/support/suite.h"

/* As the first release writes it. */
static const char golden[] =
    "{\"sequence\":18446744073709551615,\"store_clock_ms\":2,\"tables\":3,"
    "\"table_bytes\":4,\"applied_index\":5,\"applied_term\":6}";

static void
every_release_understands_it(void)
{
	const struct checkpoint_message message = {UINT64_MAX, 2, 3, 4, 5, 6};
	struct checkpoint_message found;
	struct buffer bytes = {0};

	checkpoint_message_encode(&message, &bytes);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&bytes), slice_of_string(golden)));
	CU_ASSERT_TRUE(checkpoint_message_decode(buffer_slice(&bytes), &found));
	CU_ASSERT_EQUAL(memcmp(&message, &found, sizeof(found)), 0);
	buffer_deinit(&bytes);
	/* A message with additional fields. */
	CU_ASSERT_TRUE(checkpoint_message_decode(
	    slice_of_string("{\"sequence\":1,\"store_clock_ms\":2,\"tables\":3,"
			    "\"table_bytes\":4,\"applied_index\":7,"
			    "\"applied_term\":8,\"more\":[]}"),
	    &found));
	CU_ASSERT_EQUAL(found.applied_index, 7);
	CU_ASSERT_EQUAL(found.applied_term, 8);
}

static void
what_is_cut_short_is_refused(void)
{
	struct checkpoint_message found;

	/* Behind the last digit of it nothing is missing. */
	for (size_t size = 0; size < sizeof(golden) - 3; size++)
		CU_ASSERT_FALSE(
		    checkpoint_message_decode(slice_of(golden, size), &found));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(every_release_understands_it),
	    SUITE_CASE(what_is_cut_short_is_refused),
	};

	return suite_run(
	    "checkpoint_message", cases, SUITE_COUNT(cases), argc, argv);
}
