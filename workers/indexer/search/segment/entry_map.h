/*
 * entry_map - the entries of a segment in memory: named lists that grow.
 *
 * Most lists have one short item, which is stored beside the name.
 *
 * Threads  Any number of readers, once nothing is added any more.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_ENTRY_MAP_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_ENTRY_MAP_H

#include "workers/indexer/search/segment/segment_format.h"

struct map_entry {
	uint8_t *data;
	uint32_t size;
	uint32_t capacity;
	uint16_t name_size;
	uint8_t name[];
};

/* A zeroed map is empty. */
struct entry_map {
	struct map_entry **entries; /* in the order of their creation */
	uint32_t *heads; /* of their names, for entry_map_find_prefixed() */
	size_t count;
	size_t bytes; /* of memory */
	size_t list_bytes_max;
	struct map_slot *slots;
	size_t slot_count;
	struct map_chunk *chunk; /* the newest */
};

void entry_map_deinit(struct entry_map *map);

/* Returns NULL if there is no such entry. */
struct map_entry *
entry_map_find(const struct entry_map *map, const struct entry_name *name);

/*
 * Returns the next entry from *position on whose name begins with the prefix,
 * and advances the position past it. Returns NULL at the end.
 */
const struct map_entry *entry_map_find_prefixed(const struct entry_map *map,
    const struct entry_name *prefix, size_t *position);

#define ENTRY_PREFETCH_MAX 32U

/* Hints that these entries are extended next, so their cache misses overlap. */
void entry_map_prefetch(
    const struct entry_map *map, const struct entry_name *names, size_t count);

/* Adds `size` zeroes to the entry's list, and creates the entry if needed. */
struct map_entry *entry_map_extend(
    struct entry_map *map, const struct entry_name *name, size_t size);

/* Writes ENTRY_HEAD_BYTES and the suffix, and returns them. */
struct slice entry_name_encode(const struct entry_name *name, uint8_t *out);

static inline struct slice
map_entry_name(const struct map_entry *entry)
{
	return slice_of(entry->name, entry->name_size);
}

static inline struct slice
map_entry_suffix(const struct map_entry *entry)
{
	return slice_of(entry->name + ENTRY_HEAD_BYTES,
	    entry->name_size - ENTRY_HEAD_BYTES);
}

static inline struct slice
map_entry_list(const struct map_entry *entry)
{
	return slice_of(entry->data, entry->size);
}

#endif
