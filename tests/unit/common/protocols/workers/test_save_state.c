#include "common/protocols/workers/save_state.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

static const struct save_state example = {.phase = SAVE_RUNNING_AFTER_FAILURE,
    .started_ms = 1797822009500,
    .previous_s = 1797822007,
    .file_ms = 1797822007250,
    .sequence = 123456,
    .created_s = 1797822005,
    .duration_ms = 1750,
    .save_count = 7,
    .is_for_valkey = 1};

static void
a_state_has_the_specified_bytes(void)
{
	uint8_t bytes[SAVE_STATE_BYTES + 1] = {0};
	struct save_state state;

	save_state_encode(&example, bytes);
	golden_compare("last-save", slice_of(bytes, SAVE_STATE_BYTES));
	CU_ASSERT_FATAL(
	    save_state_decode(slice_of(bytes, sizeof(bytes)), &state));
	CU_ASSERT(memcmp(&state, &example, sizeof(state)) == 0);
}

static void
a_short_state_and_an_unknown_phase_are_refused(void)
{
	uint8_t bytes[SAVE_STATE_BYTES];
	struct save_state state;

	save_state_encode(&example, bytes);
	CU_ASSERT_FALSE(
	    save_state_decode(slice_of(bytes, sizeof(bytes) - 1), &state));
	bytes[0] = SAVE_FAILED + 1;
	CU_ASSERT_FALSE(
	    save_state_decode(slice_of(bytes, sizeof(bytes)), &state));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_state_has_the_specified_bytes),
	    SUITE_CASE(a_short_state_and_an_unknown_phase_are_refused),
	};

	return suite_run("save_state", cases, SUITE_COUNT(cases), argc, argv);
}
