#include "common/engine/lsm/memtable/memtable_changes.h"

#include <inttypes.h>

#include "common/engine/lsm/memtable/memtable_map.h"

/* The walk goes towards smaller offsets, and each step depends on the last. */
#define PREFETCH_UNITS 256u

static enum status
refuse_node(const struct memtable_reader *reader, struct error *err)
{
	return error_set(err, STATUS_CORRUPT,
	    "memtable %" PRIu64 ": invalid chain of nodes", reader->number);
}

static enum status
visit_all_nodes(const struct memtable_reader *reader, uint64_t since,
    uint64_t sequence_max, memtable_on_change *on_change, void *context,
    struct error *err)
{
	uint32_t offset = atomic_load_explicit(
	    &reader->header->newest_node, memory_order_acquire);
	/* Offsets rise with sequences, so no version up to this one is read. */
	uint32_t unchanged = 0;

	while (offset != 0) {
		const struct memtable_node *node =
		    memtable_map_at(reader, offset);
		struct entry entry;
		uint32_t start;
		bool found;

		if (node == NULL || node->previous >= offset)
			return refuse_node(reader, err);
		__builtin_prefetch(
		    memtable_map_at(reader, offset - PREFETCH_UNITS));
		start = memtable_node_start(node);
		if (start > unchanged && (start & MEMTABLE_PART) == 0) {
			if (!memtable_map_version(
				reader, start, UINT64_MAX, &entry, &found))
				return refuse_node(reader, err);
			if (entry.sequence <= since)
				unchanged = start;
			else if (!memtable_map_version(reader, start,
				     sequence_max, &entry, &found) ||
			    !memtable_map_key(reader, offset, &entry.key))
				return refuse_node(reader, err);
			if (found && entry.sequence > since &&
			    on_change(context, &entry, err) != STATUS_OK)
				return err->code;
		}
		offset = node->previous;
	}
	return STATUS_OK;
}

/*
 * Copies the slots of the puts after `since`, newest first. Returns false if
 * the ring does not have them all.
 */
static bool
copy_recent_puts(const struct memtable_reader *reader, uint64_t since,
    uint64_t *puts, size_t *count)
{
	const uint32_t bucket_count = (uint32_t)reader->bucket_mask + 1;
	const uint32_t size = memtable_ring_size(bucket_count);
	const _Atomic uint64_t *ring = reader->buckets + bucket_count;
	uint32_t next = atomic_load_explicit(
	    &reader->header->put_count, memory_order_acquire);

	/* Up to release 0.7.0, a writer keeps no ring. */
	if (next == 0 ||
	    !memtable_map_holds(
		reader, (const void *)ring, size * sizeof(*ring)))
		return false;
	for (*count = 0; next > 0; ++*count) {
		uint64_t slot = atomic_load_explicit(
		    &ring[--next & (size - 1)], memory_order_acquire);
		const struct memtable_version *version =
		    memtable_map_at(reader, (uint32_t)slot);

		if (*count == size || version == NULL)
			return false;
		if (version->tag >> ENTRY_TAG_SEQUENCE_SHIFT <= since)
			break;
		puts[*count] = slot;
	}
	/* The writer may have reached the oldest of those slots meanwhile. */
	return atomic_load_explicit(
		   &reader->header->put_count, memory_order_acquire) -
	    next <
	    size;
}

enum status
memtable_changes_visit(const struct memtable_reader *reader, uint64_t since,
    uint64_t sequence_max, memtable_on_change *on_change, void *context,
    struct error *err)
{
	uint64_t puts[MEMTABLE_RING_SIZE_MAX];
	size_t count;

	if (!copy_recent_puts(reader, since, puts, &count))
		return visit_all_nodes(
		    reader, since, sequence_max, on_change, context, err);
	for (size_t i = 0; i < count; i++) {
		uint32_t offset = (uint32_t)(puts[i] >> 32);
		const struct memtable_node *node =
		    memtable_map_at(reader, offset);
		struct entry entry;
		struct entry put;
		bool found;

		if (node == NULL ||
		    !memtable_map_version(
			reader, (uint32_t)puts[i], UINT64_MAX, &put, &found))
			return refuse_node(reader, err);
		if (put.sequence > sequence_max)
			continue;
		if (!memtable_map_version(reader, memtable_node_start(node),
			sequence_max, &entry, &found) ||
		    !found || !memtable_map_key(reader, offset, &entry.key))
			return refuse_node(reader, err);
		/* Of several puts of a key, only the visible one counts. */
		if (entry.value.data == put.value.data &&
		    on_change(context, &entry, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

uint64_t
memtable_changes_successor(const struct memtable_reader *reader)
{
	return atomic_load_explicit(
	    &reader->header->successor, memory_order_acquire);
}
