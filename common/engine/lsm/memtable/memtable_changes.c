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

enum status
memtable_changes_visit(const struct memtable_reader *reader, uint64_t since,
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

uint64_t
memtable_changes_successor(const struct memtable_reader *reader)
{
	return atomic_load_explicit(
	    &reader->header->successor, memory_order_acquire);
}
