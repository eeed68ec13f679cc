#include "workers/indexer/search/segment/entry_map.h"

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/check.h"
#include "common/codec/checksum.h"

#define SLOTS_MIN 16U
#define INLINE_BYTES_MAX 32U
#define ENTRY_ALIGN 16U
#define CHUNK_BYTES_MIN 256U
#define CHUNK_BYTES_MAX 16384U
#define MALLOC_OVERHEAD_BYTES 16U
/* For the arrays, and for sorting and indexing when the file is written. */
#define ENTRY_OVERHEAD_BYTES 36U
#define HEAD_SUFFIX_BYTES 3U
#define HEAD_GROUP 32U

/* Unlike an arena's, these start small, since most indexes may be tiny. */
struct map_chunk {
	struct map_chunk *older;
	size_t free_bytes; /* at the start of `bytes` */
	uint8_t bytes[];
};

struct map_slot {
	uint32_t hash;
	uint32_t position; /* in `entries`, from 1; 0: free */
};

static bool
is_inline(const struct map_entry *entry)
{
	return entry->data == entry->name + entry->name_size;
}

void
entry_map_deinit(struct entry_map *map)
{
	for (size_t i = 0; i < map->count; i++)
		if (!is_inline(map->entries[i]))
			mem_free(map->entries[i]->data);
	mem_free(map->entries);
	mem_free(map->heads);
	mem_free(map->slots);
	while (map->chunk != NULL) {
		struct map_chunk *older = map->chunk->older;

		mem_free(map->chunk);
		map->chunk = older;
	}
	*map = (struct entry_map){0};
}

static uint32_t
hash_name(const struct entry_name *name)
{
	return (uint32_t)hash64(name->suffix) +
	    (name->field << 8 | name->kind) * 0x9e3779b1U;
}

static bool
has_kind_and_field(const struct map_entry *entry, const struct entry_name *name)
{
	return entry->name[0] == name->kind &&
	    u16_load(entry->name + 1) == name->field;
}

static bool
has_name(const struct map_entry *entry, const struct entry_name *name)
{
	return has_kind_and_field(entry, name) &&
	    slice_equal(map_entry_suffix(entry), name->suffix);
}

/* The lowest byte mixes the kind and the field. The others begin the suffix. */
static uint32_t
head_of(const struct entry_name *name)
{
	uint32_t head = (name->kind + 32 * name->field) % 251;

	for (size_t i = 0; i < u64_min(name->suffix.size, HEAD_SUFFIX_BYTES);
	     i++)
		head |= (uint32_t)name->suffix.data[i] << (8 * i + 8);
	return head;
}

/* The compiler vectorizes this loop. */
static bool
has_head(const uint32_t heads[HEAD_GROUP], uint32_t mask, uint32_t head)
{
	uint32_t count = 0;

	for (size_t i = 0; i < HEAD_GROUP; i++)
		count += (heads[i] & mask) == head;
	return count > 0;
}

const struct map_entry *
entry_map_find_prefixed(const struct entry_map *map,
    const struct entry_name *prefix, size_t *position)
{
	const uint32_t head = head_of(prefix);
	const uint32_t mask = UINT32_MAX >>
	    8 * u64_excess(HEAD_SUFFIX_BYTES, prefix->suffix.size);

	for (size_t i = *position; i < map->count; i++) {
		if (i % HEAD_GROUP == 0 && i + HEAD_GROUP <= map->count &&
		    !has_head(map->heads + i, mask, head)) {
			i += HEAD_GROUP - 1;
		} else if ((map->heads[i] & mask) == head &&
		    has_kind_and_field(map->entries[i], prefix) &&
		    slice_starts_with(
			map_entry_suffix(map->entries[i]), prefix->suffix)) {
			*position = i + 1;
			return map->entries[i];
		}
	}
	return NULL;
}

static struct map_slot *
find_slot(
    const struct entry_map *map, const struct entry_name *name, uint32_t hash)
{
	for (size_t i = hash;; i++) {
		struct map_slot *slot = &map->slots[i & (map->slot_count - 1)];

		if (slot->position == 0 ||
		    (slot->hash == hash &&
			has_name(map->entries[slot->position - 1], name)))
			return slot;
	}
}

struct map_entry *
entry_map_find(const struct entry_map *map, const struct entry_name *name)
{
	uint32_t position = map->count > 0
	    ? find_slot(map, name, hash_name(name))->position
	    : 0;

	return position > 0 ? map->entries[position - 1] : NULL;
}

void
entry_map_prefetch(
    const struct entry_map *map, const struct entry_name *names, size_t count)
{
	const size_t mask = map->slot_count - 1;
	struct map_entry *const *found[ENTRY_PREFETCH_MAX];
	uint32_t hashes[ENTRY_PREFETCH_MAX];
	size_t found_count = 0;

	if (map->count == 0)
		return;
	for (size_t i = 0; i < count; i++) {
		hashes[i] = hash_name(&names[i]);
		__builtin_prefetch(&map->slots[hashes[i] & mask]);
	}
	for (size_t i = 0; i < count; i++) {
		size_t at = hashes[i] & mask;

		while (map->slots[at].position != 0 &&
		    map->slots[at].hash != hashes[i])
			at = (at + 1) & mask;
		if (map->slots[at].position == 0)
			continue;
		found[found_count] = &map->entries[map->slots[at].position - 1];
		__builtin_prefetch(found[found_count++]);
	}
	for (size_t i = 0; i < found_count; i++)
		__builtin_prefetch((*found[i])->name);
	for (size_t i = 0; i < found_count; i++)
		__builtin_prefetch((*found[i])->data + (*found[i])->size);
}

static void
grow_slots(struct entry_map *map)
{
	size_t count = u64_max(SLOTS_MIN, 2 * map->slot_count);
	struct map_slot *slots = mem_new_array(count, sizeof(*slots));

	for (size_t i = 0; i < map->slot_count; i++) {
		size_t at = map->slots[i].hash;

		if (map->slots[i].position == 0)
			continue;
		while (slots[at & (count - 1)].position != 0)
			at++;
		slots[at & (count - 1)] = map->slots[i];
	}
	mem_free(map->slots);
	map->bytes += (count - map->slot_count) * sizeof(*slots);
	map->slots = slots;
	map->slot_count = count;
}

static void *
allocate(struct entry_map *map, size_t bytes)
{
	if (map->chunk == NULL || map->chunk->free_bytes < bytes) {
		size_t size = u64_max(bytes,
		    u64_min(CHUNK_BYTES_MAX,
			CHUNK_BYTES_MIN + map->count * ENTRY_ALIGN));
		struct map_chunk *chunk =
		    mem_resize(NULL, sizeof(*chunk) + size);

		chunk->older = map->chunk;
		chunk->free_bytes = size;
		map->chunk = chunk;
		map->bytes += sizeof(*chunk) + size + MALLOC_OVERHEAD_BYTES;
	}
	map->chunk->free_bytes -= bytes;
	return map->chunk->bytes + map->chunk->free_bytes;
}

static void
add_entry(struct entry_map *map, const struct entry_name *name, size_t size)
{
	size_t head = offsetof(struct map_entry, name) + ENTRY_HEAD_BYTES +
	    name->suffix.size;
	size_t bytes = head + (size <= INLINE_BYTES_MAX ? size : 0);
	struct map_entry *entry;

	CHECK(name->suffix.size <= ENTRY_SUFFIX_BYTES_MAX);
	bytes += -bytes % ENTRY_ALIGN;
	entry = allocate(map, bytes);
	entry->name_size = (uint16_t)entry_name_encode(name, entry->name).size;
	entry->data = entry->name + entry->name_size;
	entry->size = 0;
	entry->capacity = (uint32_t)(bytes - head);
	map->entries = array_grow(map->entries, map->count, sizeof(void *));
	map->heads = array_grow(map->heads, map->count, sizeof(*map->heads));
	map->heads[map->count] = head_of(name);
	map->entries[map->count++] = entry;
	map->bytes += ENTRY_OVERHEAD_BYTES;
}

static void
grow_list(struct entry_map *map, struct map_entry *entry, size_t size)
{
	size_t capacity = u64_max(size, entry->size * 3 / 2 + INLINE_BYTES_MAX);

	if (is_inline(entry)) {
		entry->data = memcpy(
		    mem_resize(NULL, capacity), entry->data, entry->size);
		map->bytes += capacity + MALLOC_OVERHEAD_BYTES;
	} else {
		entry->data = mem_resize(entry->data, capacity);
		map->bytes += capacity - entry->capacity;
	}
	entry->capacity = (uint32_t)capacity;
	map->list_bytes_max = u64_max(map->list_bytes_max, capacity);
}

struct map_entry *
entry_map_extend(
    struct entry_map *map, const struct entry_name *name, size_t size)
{
	uint32_t hash = hash_name(name);
	struct map_entry *entry;
	struct map_slot *slot;

	if (3 * map->count >= 2 * map->slot_count)
		grow_slots(map);
	slot = find_slot(map, name, hash);
	if (slot->position == 0) {
		add_entry(map, name, size);
		*slot = (struct map_slot){hash, (uint32_t)map->count};
	}
	entry = map->entries[slot->position - 1];
	if (entry->size + size > entry->capacity)
		grow_list(map, entry, entry->size + size);
	memset(entry->data + entry->size, 0, size);
	entry->size += (uint32_t)size;
	return entry;
}

struct slice
entry_name_encode(const struct entry_name *name, uint8_t *out)
{
	out[0] = (uint8_t)name->kind;
	u16_store(out + 1, (uint16_t)name->field);
	if (name->suffix.size > 0)
		memcpy(out + ENTRY_HEAD_BYTES, name->suffix.data,
		    name->suffix.size);
	return slice_of(out, ENTRY_HEAD_BYTES + name->suffix.size);
}
