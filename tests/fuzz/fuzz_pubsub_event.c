/* A sequence of pub/sub events. Each valid one can be encoded again. */
#include "common/pubsub/pubsub_event.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct buffer again = {0};
	struct pubsub_event event;
	struct slice bytes;

	while (pubsub_event_decode(&input, &event, &bytes)) {
		if (event.type == 0)
			continue;
		if (event.type == PUBSUB_TOTAL)
			(void)pubsub_total_decode(
			    &event, &(struct pubsub_total){0});
		pubsub_event_append(&again, &event);
		CHECK(slice_equal(buffer_slice(&again), bytes));
		buffer_clear(&again, SIZE_MAX);
	}
	buffer_deinit(&again);
	return 0;
}
