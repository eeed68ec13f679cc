/* The entry that lists the fences of a store. */
#include "common/base/check.h"
#include "common/engine/command/fence.h"
#include "tests/fuzz/fuzz.h"

static bool
append_fence(void *bytes, const struct fence *fence)
{
	fence_encode(fence, bytes);
	return true;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buffer bytes = {0};
	struct fence_set *set =
	    fence_set_decode(slice_of(data, size), append_fence, &bytes);

	CHECK(slice_starts_with(slice_of(data, size), buffer_slice(&bytes)));
	FOR_EACH_FENCE(fence, set)
		CHECK(fence_has_same_scope(fence, fence));
	fence_set_close(set);
	buffer_deinit(&bytes);
	return 0;
}
