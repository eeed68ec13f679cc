#include "common/pubsub/subscription_format.h"

#include <sys/mman.h>

#include "common/codec/checksum.h"

bool
subscription_map(int fd, uint64_t offset, size_t size_bytes, bool is_writable,
    struct subscription_mapping *out)
{
	void *table = mmap(NULL, size_bytes,
	    is_writable ? PROT_READ | PROT_WRITE : PROT_READ, MAP_SHARED, fd,
	    (off_t)offset);

	if (table == MAP_FAILED)
		return false;
	*out = (struct subscription_mapping){table, offset, size_bytes};
	return true;
}

void
subscription_unmap(struct subscription_mapping *mapping)
{
	if (mapping->table != NULL)
		(void)munmap(mapping->table, mapping->size_bytes);
	*mapping = (struct subscription_mapping){0};
}

_Atomic uint32_t *
subscription_bucket(
    const struct subscription_mapping *mapping, struct slice name)
{
	size_t count = mapping->size_bytes / SUBSCRIPTION_BYTES_PER_BUCKET;

	return &mapping->table->buckets[hash64(name) % count];
}

struct subscription_entry *
subscription_entry_at(const struct subscription_mapping *mapping, uint32_t link)
{
	struct subscription_entry *entry;
	size_t name_offset = link + sizeof(*entry);

	if (link == 0 || link % sizeof(uint32_t) != 0 ||
	    name_offset > mapping->size_bytes)
		return NULL;
	entry = (void *)((uint8_t *)mapping->table + link);
	/* Links lead only to earlier entries, so every list ends. */
	if (entry->next_in_bucket >= link || entry->next_of_kind >= link ||
	    entry->name_size > mapping->size_bytes - name_offset)
		return NULL;
	return entry;
}

struct subscription_entry *
subscription_find(const struct subscription_mapping *mapping,
    enum subscription kind, struct slice name)
{
	struct subscription_entry *entry;

	if (mapping->table == NULL)
		return NULL;
	entry =
	    subscription_entry_at(mapping, *subscription_bucket(mapping, name));
	while (entry != NULL &&
	    (entry->kind != kind ||
		!slice_equal(slice_of(entry->name, entry->name_size), name)))
		entry = subscription_entry_at(mapping, entry->next_in_bucket);
	return entry;
}
