/* Reads a version whose memory the writer may recycle. */
#include <inttypes.h>

#include "common/base/buffer.h"
#include "common/base/sync_point.h"
#include "common/engine/lsm/memtable/memtable_map.h"

/*
 * The writer raises the word before it recycles a byte, as in a seqlock.
 * GCC refuses an inlined fence under ThreadSanitizer.
 */
__attribute__((noinline)) bool
memtable_map_is_intact(const struct memtable_reader *map, uint64_t sequence_max)
{
	atomic_thread_fence(memory_order_acquire);
	return atomic_load_explicit(&map->header->recycled_sequence,
		   memory_order_relaxed) <= sequence_max;
}

/*
 * Copies the fixed part of the newest version up to `sequence_max`, so that
 * each field is read only once. *bytes is NULL if there is no such version.
 */
static bool
find_version(const struct memtable_reader *map, uint32_t offset,
    uint64_t sequence_max, struct memtable_version *out, const uint8_t **bytes)
{
	*bytes = NULL;
	/* Recycled offsets have no order, so only its length bounds a chain. */
	for (uint32_t steps = 0; steps < map->span; steps++) {
		const struct memtable_version *version =
		    memtable_map_at(map, offset);
		const volatile struct memtable_version *shared = version;

		if (version == NULL)
			return false;
		out->tag = shared->tag;
		out->value_size = shared->value_size;
		if (out->tag >> ENTRY_TAG_SEQUENCE_SHIFT <= sequence_max) {
			*bytes = version->bytes;
			return true;
		}
		offset = shared->older;
		if (offset == 0)
			return true;
		if (!memtable_map_is_intact(map, sequence_max))
			return false;
	}
	return false;
}

/* The writer's own reader needs no copy, because it never runs beside a put. */
static bool
copy_version(const struct memtable_reader *map, uint32_t offset,
    uint64_t sequence_max, struct buffer *copy, struct entry *out, bool *found)
{
	struct memtable_version version;
	const uint8_t *bytes;

	if (!find_version(map, offset, sequence_max, &version, &bytes))
		return false;
	*found = bytes != NULL;
	if (!*found)
		return true;
	if (!memtable_map_entry(
		map, version.tag, bytes, version.value_size, out))
		return false;
	if (map->file != NULL && out->value.size > 0 &&
	    out->value.size <= MEMTABLE_RECYCLED_VALUE_BYTES_MAX) {
		sync_point("memtable-copy");
		buffer_replace(copy, out->value);
		out->value = buffer_slice(copy);
	}
	return true;
}

enum status
memtable_map_part(const struct memtable_reader *map, uint32_t start,
    uint64_t sequence_max, struct buffer *copy, struct entry *out, bool *found,
    struct error *err)
{
	bool is_part = map->is_recycling && (start & MEMTABLE_PART) != 0;
	bool is_valid = is_part &&
	    copy_version(
		map, start & ~MEMTABLE_PART, sequence_max, copy, out, found);

	if (is_part && !memtable_map_is_intact(map, sequence_max))
		return error_set(err, STATUS_UNAVAILABLE,
		    "the collection changed while it was being read; try "
		    "again");
	if (!is_valid)
		return error_set(err, STATUS_CORRUPT,
		    "memtable %" PRIu64 ": invalid version chain", map->number);
	return STATUS_OK;
}
