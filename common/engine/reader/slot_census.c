#include "common/engine/reader/slot_census.h"

#include "common/engine/quota/key_size.h"

/* A page takes less than a millisecond. */
#define PAGE_STEPS_MAX 2048u
#define PAGE_BYTES_MAX (1u << 20)

static void
add_entry(void *visitor, const struct tcp_entry *entry)
{
	struct slot_sizes *sizes = visitor;
	int slot = key_slot(entry->key);

	sizes->keys[slot]++;
	sizes->bytes[slot] += key_size(entry->key, entry->type, entry->value);
}

enum status
slot_census_step(const struct tcp_store *store, struct buffer *cursor,
    struct slot_sizes *sizes, bool *is_end, struct error *err)
{
	const struct tcp_range range = {.start = buffer_slice(cursor),
	    .steps_max = PAGE_STEPS_MAX,
	    .entries_max = SIZE_MAX,
	    .bytes_max = PAGE_BYTES_MAX};
	struct buffer next = {0};

	if (store->scan(store->context, &range, add_entry, sizes, &next, is_end,
		err) != STATUS_OK) {
		buffer_deinit(&next);
		return err->code;
	}
	buffer_deinit(cursor);
	*cursor = next;
	return STATUS_OK;
}
