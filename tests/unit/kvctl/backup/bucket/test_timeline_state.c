#include "common/os/file.h"
#include "kvctl/backup/bucket/timeline_state.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

/*
 * Release 0.5.0 wrote this state of a log. Its segments begin with the entries
 * 1, 100, 90, 500 after a gap, and none.
 */
static void
read_example(struct buffer *out)
{
	struct error err;

	ASSERT_OK(file_read_whole(file_system_real(), GOLDEN "timeline-state",
		      TIMELINE_STATE_BYTES_MAX, out, &err),
	    &err);
}

static void
a_state_is_decoded_and_locates_backups(void)
{
	struct timeline_state state;
	struct buffer bytes = {0};
	struct error err;

	read_example(&bytes);
	ASSERT_OK(
	    timeline_state_decode(buffer_slice(&bytes), &state, &err), &err);
	CU_ASSERT_EQUAL(state.segments[4].archived_s, 1797822011);
	CU_ASSERT_EQUAL(timeline_state_first_needed(&state, 89), 0);
	CU_ASSERT_EQUAL(timeline_state_first_needed(&state, 90), 2);
	CU_ASSERT_EQUAL(timeline_state_first_needed(&state, 498), 2);
	CU_ASSERT_EQUAL(timeline_state_first_needed(&state, 499), 3);
	CU_ASSERT_EQUAL(timeline_state_first_needed(&state, 9000), 3);
	timeline_state_deinit(&state);
	buffer_deinit(&bytes);
}

static void
a_change_of_any_byte_is_detected(void)
{
	struct timeline_state state;
	struct buffer bytes = {0};
	struct error err;

	read_example(&bytes);
	for (size_t i = bytes.start; i < bytes.end; i++) {
		bytes.data[i] ^= 1;
		CU_ASSERT_EQUAL(
		    timeline_state_decode(buffer_slice(&bytes), &state, &err),
		    STATUS_CORRUPT);
		bytes.data[i] ^= 1;
	}
	buffer_deinit(&bytes);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_state_is_decoded_and_locates_backups),
	    SUITE_CASE(a_change_of_any_byte_is_detected),
	};

	return suite_run(
	    "timeline_state", cases, SUITE_COUNT(cases), argc, argv);
}
