/* The state of the last save, and the rules for automatic saves. */
#include "common/base/check.h"
#include "common/codec/save_rules.h"
#include "common/protocols/workers/save_state.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	uint8_t bytes[SAVE_STATE_BYTES];
	struct save_state state;

	if (save_state_decode(input, &state)) {
		CHECK(state.phase <= SAVE_FAILED);
		save_state_encode(&state, bytes);
		CHECK(slice_starts_with(input, slice_of(bytes, sizeof(bytes))));
	}
	if (save_rules_are_valid(input))
		CHECK(save_rules_are_due(input, UINT64_MAX, UINT64_MAX));
	return 0;
}
