/* A redirect that parses names valid slots, and survives a round trip. */
#include "common/engine/shard/slot_table.h"
#include "common/protocols/binary/frame_slots.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct frame_redirect redirect;
	struct frame_redirect again;
	struct buffer text = {0};

	if (!frame_redirect_parse(slice_of(data, size), &redirect))
		return 0;
	CHECK(redirect.first >= 0 && redirect.first <= redirect.last);
	CHECK(redirect.last <= SLOT_OTHER_DATABASES);
	CHECK(redirect.shard >= 1 && redirect.shard <= SHARD_NUMBER_MAX);
	frame_redirect_append(&text, &redirect);
	CHECK(frame_redirect_parse(buffer_slice(&text), &again));
	CHECK(again.slot == redirect.slot && again.shard == redirect.shard);
	CHECK(again.first == redirect.first && again.last == redirect.last);
	CHECK(slice_equal(again.addresses, redirect.addresses));
	buffer_deinit(&text);
	return 0;
}
