/*
 * memtable_map - checked access to the bytes of a mapped memtable.
 *
 * For the reader and its iterator. What these functions return lies within
 * the mapping, whatever the bytes say; NULL or false means that they make no
 * sense. Bounds come from here, never from the mapping's own header.
 */
#ifndef COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_MAP_H
#define COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_MAP_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/queue.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/lsm/memtable/memtable_format.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/record/entry_tag.h"

struct buffer;
struct file;
struct memtable_pin;
struct memtable_shortcuts;

struct memtable_reader {
	const uint8_t *base;
	size_t size_bytes;
	uint32_t first; /* unit behind the buckets */
	uint32_t span; /* units from there at which a fixed part may begin */
	uint32_t bucket_mask;
	uint64_t number;
	const struct memtable_header *header;
	const _Atomic uint64_t *buckets;
	bool is_recycling;
	struct memtable_shortcuts *shortcuts; /* owned; may be NULL */
	/* Owned. NULL unless another process may recycle versions. */
	struct file *file;
	TAILQ_HEAD(memtable_pins, memtable_pin) pins; /* oldest first */
	uint64_t locked_sequence; /* UINT64_MAX: the file has no lock */
};

/* Fills in `map` for a memtable whose header is known to be good. */
void memtable_map_init(
    struct memtable_reader *map, const void *base, size_t size_bytes);

/* How far ahead a fetch of the next line of memory points. */
#define MEMTABLE_LINE_BYTES 64

/* Every fixed part (and a version's deadline) has at most so many units. */
#define MEMTABLE_FIXED_UNITS_MAX 3

/* The newest node that a key with this hash can be behind; 0: it is absent. */
static inline uint32_t
memtable_map_head(const struct memtable_reader *map, uint64_t hash)
{
	uint64_t bucket = atomic_load_explicit(
	    &map->buckets[hash & map->bucket_mask], memory_order_acquire);

	return (bucket & memtable_bucket_mark(hash)) != 0 ? (uint32_t)bucket
							  : 0;
}

/* The place of a fixed part; NULL when it is not within the mapping. */
static inline const void *
memtable_map_at(const struct memtable_reader *map, uint32_t offset)
{
	if (UNLIKELY(offset - map->first >= map->span))
		return NULL;
	return map->base + (size_t)offset * MEMTABLE_UNIT_BYTES;
}

/* True if `size` bytes from `bytes` on, itself within, are within. */
static inline bool
memtable_map_holds(
    const struct memtable_reader *map, const uint8_t *bytes, size_t size)
{
	return size <= map->size_bytes - (size_t)(bytes - map->base);
}

/* The offset of a node's newest version, for a prefetch or for the writer. */
static inline uint32_t
memtable_node_newest(const struct memtable_node *node)
{
	return atomic_load_explicit(&node->newest, memory_order_relaxed) &
	    ~MEMTABLE_PART;
}

/*
 * Prefetches `size` bytes from the newest version of the node at `offset`,
 * which should be in the cache already.
 */
static inline void
memtable_map_prefetch_version(
    const struct memtable_reader *map, uint32_t offset, size_t size)
{
	const struct memtable_node *node = memtable_map_at(map, offset);
	const uint8_t *bytes = node == NULL
	    ? NULL
	    : memtable_map_at(map, memtable_node_newest(node));

	if (bytes == NULL || !memtable_map_holds(map, bytes, size))
		return;
	for (size_t done = 0; done < size; done += MEMTABLE_LINE_BYTES)
		__builtin_prefetch(bytes + done);
}

/* The key of the node at `offset`. */
static inline bool
memtable_map_key(
    const struct memtable_reader *map, uint32_t offset, struct slice *key)
{
	const struct memtable_node *node = memtable_map_at(map, offset);

	if (UNLIKELY(
		node == NULL || node->key_size - 1u >= MEMTABLE_KEY_BYTES_MAX))
		return false;
	*key = slice_of(node->key, node->key_size);
	return memtable_map_holds(map, node->key, node->key_size);
}

/* Puts all of a version but its key into *out. */
static inline bool
memtable_map_entry(const struct memtable_reader *map, uint64_t tag,
    const uint8_t *bytes, size_t size, struct entry *out)
{
	bool is_valid = entry_tag_take(tag, out);

	out->deadline_ms = 0;
	if ((tag & ENTRY_TAG_DEADLINE) != 0) {
		memcpy(&out->deadline_ms, bytes, sizeof(out->deadline_ms));
		bytes += sizeof(out->deadline_ms);
	}
	out->value = slice_of(bytes, size);
	return is_valid && size <= MEMTABLE_VALUE_BYTES_MAX &&
	    memtable_map_holds(map, bytes, size);
}

/* Where a reader enters a node's versions: an offset, with MEMTABLE_PART. */
static inline uint32_t
memtable_node_start(const struct memtable_node *node)
{
	return atomic_load_explicit(&node->newest, memory_order_acquire);
}

/*
 * Finds the newest version up to `sequence_max` from `start`, and puts all but
 * the key into *out. *found is false when there is none. Fails for a part too.
 */
static inline bool
memtable_map_version(const struct memtable_reader *map, uint32_t start,
    uint64_t sequence_max, struct entry *out, bool *found)
{
	uint32_t offset = start;
	const struct memtable_version *version = memtable_map_at(map, offset);

	*found = false;
	if (UNLIKELY(version == NULL))
		return false;
	while (version->tag >> ENTRY_TAG_SEQUENCE_SHIFT > sequence_max) {
		uint32_t older = version->older;

		if (older == 0)
			return true;
		if (UNLIKELY(older >= offset))
			return false;
		offset = older;
		version = memtable_map_at(map, offset);
		if (UNLIKELY(version == NULL))
			return false;
	}
	*found = true;
	return memtable_map_entry(
	    map, version->tag, version->bytes, version->value_size, out);
}

/*
 * Call where memtable_map_version() has failed. Does the same for a part, whose
 * value it may put into `copy`. Any other node is damaged.
 */
enum status memtable_map_part(const struct memtable_reader *map, uint32_t start,
    uint64_t sequence_max, struct buffer *copy, struct entry *out, bool *found,
    struct error *err) MUST_CHECK;

/* Returns true if no byte read so far at this sequence was recycled. */
bool memtable_map_is_intact(
    const struct memtable_reader *map, uint64_t sequence_max);

/* Like memtable_node_start(), but skips most versions above `sequence_max`. */
uint32_t memtable_shortcuts_start(const struct memtable_reader *map,
    const struct memtable_node *node, uint64_t sequence_max);

#endif
