/* Replies to CLUSTER NODES: a valid layout has one master for each slot. */
#include "kvctl/migrate/source/cluster_layout.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cluster_layout layout;
	struct error err;

	if (cluster_layout_parse(slice_of(data, size), &layout, &err) !=
	    STATUS_OK)
		return 0;
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		unsigned masters = 0;

		for (unsigned i = 0; i < layout.count; i++)
			masters += slot_set_has(&layout.shards[i].slots, slot);
		CHECK(masters == 1);
	}
	cluster_layout_deinit(&layout);
	return 0;
}
