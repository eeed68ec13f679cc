#include "tests/support/apply/digest_store.h"

#include <malloc.h>

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/record/entry.h"

#define CHAINS (1u << 19)

/* mallinfo2() is slow. */
#define GETS_PER_SAMPLE 16384

struct digest_record {
	struct digest_record *next;
	struct entry entry;
	uint8_t bytes[];
};

static size_t
heap_in_use(void)
{
	struct mallinfo2 heap = mallinfo2();

	return heap.uordblks + heap.hblkhd;
}

static void
sample_heap(struct digest_store *store)
{
	size_t used = store->watches_heap ? heap_in_use() : 0;

	if (used > store->heap_before + store->heap_peak)
		store->heap_peak = used - store->heap_before;
}

void
digest_store_watch_heap(struct digest_store *store)
{
	store->heap_before = heap_in_use();
	store->heap_peak = 0;
	store->watches_heap = true;
}

void
digest_store_add(struct digest_store *store, struct slice bytes)
{
	store->digest = checksum64(bytes, store->digest);
}

static struct digest_record **
find_link(struct digest_store *store, struct slice key, uint64_t hash)
{
	struct digest_record **link = &store->chains[hash % CHAINS];

	while (*link != NULL && !slice_equal((*link)->entry.key, key))
		link = &(*link)->next;
	return link;
}

static enum status
on_get(void *context, const struct apply_key *key, struct entry *out,
    bool *found, struct error *err)
{
	struct digest_store *store = context;
	const struct digest_record *record =
	    *find_link(store, key->key, key->hash);

	if (++store->get_count % GETS_PER_SAMPLE == 0)
		sample_heap(store);
	*found =
	    record != NULL && !entry_is_expired(&record->entry, key->now_ms);
	if (*found)
		*out = record->entry;
	return STATUS_OK;
}

static enum status
on_find_from(void *context, struct slice start, struct slice end,
    uint64_t now_ms, struct buffer *key, struct error *err)
{
	return STATUS_OK;
}

static enum status
on_reserve(void *context, const struct apply_need *need, struct error *err)
{
	return STATUS_OK;
}

static enum status
on_keep(void *context, const struct batch *batch, struct error *err)
{
	struct digest_store *store = context;

	sample_heap(store);
	store->watches_heap = false;
	return STATUS_OK;
}

static void
on_put(void *context, const struct entry *entry, uint64_t hash)
{
	struct digest_store *store = context;
	struct digest_record **link = find_link(store, entry->key, hash);
	struct digest_record *record = *link;
	const uint64_t numbers[] = {
	    entry->sequence, entry->deadline_ms, entry->kind, entry->type};

	digest_store_add(store, slice_of(numbers, sizeof(numbers)));
	digest_store_add(store, entry->key);
	digest_store_add(store, entry->value);
	if (record != NULL)
		*link = record->next;
	mem_free(record);
	if (entry->kind == ENTRY_TOMBSTONE)
		return;
	record = mem_resize(
	    NULL, sizeof(*record) + entry->key.size + entry->value.size);
	record->entry = *entry;
	record->entry.key.data =
	    memcpy(record->bytes, entry->key.data, entry->key.size);
	record->entry.value.data = record->bytes + entry->key.size;
	if (entry->value.size > 0)
		memcpy(record->bytes + entry->key.size, entry->value.data,
		    entry->value.size);
	record->next = *link;
	*link = record;
}

static void
on_delete_range(void *context, const struct range_tombstone *range)
{
	struct digest_store *store = context;

	digest_store_add(store, range->start);
	digest_store_add(store, range->end);
	for (size_t i = 0; i < CHAINS; i++)
		for (struct digest_record **link = &store->chains[i];
		     *link != NULL;) {
			struct digest_record *record = *link;
			struct slice key = record->entry.key;

			if (slice_compare(key, range->start) < 0 ||
			    (range->end.size > 0 &&
				slice_compare(key, range->end) >= 0)) {
				link = &record->next;
				continue;
			}
			*link = record->next;
			mem_free(record);
		}
}

void
digest_store_init(struct digest_store *store)
{
	*store = (struct digest_store){
	    .store = {.context = store,
		.get = on_get,
		.find_from = on_find_from,
		.reserve = on_reserve,
		.keep = on_keep,
		.put = on_put,
		.delete_range = on_delete_range},
	    .chains = mem_new_array(CHAINS, sizeof(struct digest_record *)),
	};
}

void
digest_store_deinit(struct digest_store *store)
{
	for (size_t i = 0; i < CHAINS; i++)
		while (store->chains[i] != NULL) {
			struct digest_record *record = store->chains[i];

			store->chains[i] = record->next;
			mem_free(record);
		}
	mem_free(store->chains);
}
