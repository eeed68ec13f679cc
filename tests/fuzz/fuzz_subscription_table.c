/* The input is a table of subscriptions. Each list must end, within bounds. */
#include "common/base/mem.h"
#include "common/pubsub/subscription_format.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct subscription_mapping mapping = {.size_bytes = size};

	if (size < SUBSCRIPTION_BYTES_PER_BUCKET)
		return 0;
	mapping.table = mem_dup(data, size);
	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		uint32_t link = mapping.table->newest[kind];
		const struct subscription_entry *entry;

		while (
		    (entry = subscription_entry_at(&mapping, link)) != NULL) {
			(void)subscription_find(&mapping, kind,
			    slice_of(entry->name, entry->name_size));
			link = entry->next_of_kind;
		}
	}
	mem_free(mapping.table);
	return 0;
}
