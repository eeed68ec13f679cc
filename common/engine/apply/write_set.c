#include "common/engine/apply/write_set_private.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/apply_store.h"

/* Writes for which the memory is kept when the set is emptied. */
#define KEEP_WRITES_MAX 16384u
#define WRITES_MIN 64u
#define BUCKETS_MIN 16u

#define BLOCK_BYTES 2048u
#define BLOCK_CELLS_MIN 8u

/* The most that the previous batch may suggest for the next one. */
#define CELLS_PER_COMMAND_MAX 16u

/* So many writes are told to the store before the first of them is put. */
#define WRITES_AHEAD 64u

/* Cells */

struct cell *
cell_find(const struct write_set *set, struct slice key, uint64_t hash)
{
	struct cell *cell = set->buckets[hash & set->bucket_mask];

	while (cell != NULL &&
	    (cell->hash != hash || !slice_equal(cell_key(cell), key)))
		cell = cell->next;
	return cell;
}

static void
link_cell(struct write_set *set, struct cell *cell)
{
	struct cell **bucket = &set->buckets[cell->hash & set->bucket_mask];

	cell->next = *bucket;
	*bucket = cell;
}

/* `count` is a power of two. */
static __attribute__((noinline)) void
rehash(struct write_set *set, size_t count)
{
	if (count > set->bucket_capacity) {
		mem_free(set->buckets);
		set->buckets = mem_resize(NULL, count * sizeof(struct cell *));
		set->bucket_capacity = count;
	}
	set->bucket_mask = count - 1;
	memset(set->buckets, 0, count * sizeof(struct cell *));
	for (struct cell *cell = set->newest; cell != NULL; cell = cell->older)
		link_cell(set, cell);
}

static struct cell *
allocate_cell(struct write_set *set, size_t key_size)
{
	const size_t unit = _Alignof(struct cell);
	size_t size = (sizeof(struct cell) + key_size + unit - 1) & ~(unit - 1);
	struct cell_block *block = &set->block;

	if (size > block->size) {
		/* A small batch takes no more than it needs. */
		if (set->cell_count < BLOCK_CELLS_MIN ||
		    size > BLOCK_BYTES / BLOCK_CELLS_MIN)
			return arena_new(&set->pool.memory, size);
		*block = (struct cell_block){
		    arena_new(&set->pool.memory, BLOCK_BYTES), BLOCK_BYTES};
	}
	block->size -= size;
	block->next += size;
	return (void *)(block->next - size);
}

struct cell *
cell_add(struct write_set *set, struct slice key, uint64_t hash)
{
	struct cell *cell = allocate_cell(set, key.size);

	if (UNLIKELY(2 * set->cell_count > set->bucket_mask))
		rehash(set, 2 * (set->bucket_mask + 1));
	cell->state =
	    (struct cell_state){.write = NO_WRITE, .epoch = set->pool.epoch};
	cell->hash = hash;
	cell->version = 0;
	cell->key_size = (uint32_t)key.size;
	cell->older = set->newest;
	set->newest = cell;
	set->cell_count++;
	link_cell(set, cell);
	if (key.size > 0)
		memcpy(cell->key, key.data, key.size);
	return cell;
}

static void
uncache(struct write_set *set, const struct cell *cell)
{
	if (cell->version != 0)
		*part_cache_entry(set, cell->version, cell->number) = NULL;
}

static void
remove_newest_cell(struct write_set *set)
{
	struct cell *cell = set->newest;
	struct cell **link = &set->buckets[cell->hash & set->bucket_mask];

	while (*link != cell)
		link = &(*link)->next;
	*link = cell->next;
	uncache(set, cell);
	set->newest = cell->older;
	set->cell_count--;
}

uint64_t
cell_cover(
    const struct write_set *set, const struct cell *cell, struct slice key)
{
	uint64_t written = cell == NULL || cell->state.write == NO_WRITE
	    ? 0
	    : set->writes[cell->state.write].sequence;

	for (size_t i = set->range_count;
	     i > 0 && set->ranges[i - 1].sequence >= written; i--)
		if (range_tombstone_holds(&set->ranges[i - 1], key))
			return set->ranges[i - 1].sequence;
	return 0;
}

void
cell_keep_version(struct write_set *set, struct cell *cell)
{
	struct write *last = &set->writes[cell->state.write];

	if (cell->state.needs_encoding)
		cell_encode(set, cell);
	last->is_passed = false;
	last->value = cell->state.value.data;
	last->value_size = cell->state.value.size;
	cell->state.value.capacity = 0;
}

/* The set */

struct write_set *
write_set_create(void)
{
	struct write_set *set = mem_new(sizeof(*set));

	write_set_reset(set, 0);
	return set;
}

static void
free_tables(struct write_set *set)
{
	mem_free(set->writes);
	mem_free(set->buckets);
	set->writes = NULL;
	set->buckets = NULL;
	set->capacity = set->bucket_capacity = 0;
}

void
write_set_close(struct write_set *set)
{
	if (set == NULL)
		return;
	free_tables(set);
	node_pool_deinit(&set->pool);
	arena_deinit(&set->scratch);
	mem_free(set);
}

static void
clear_part_cache(struct write_set *set)
{
	if (set->cell_count > WRITES_MIN) {
		memset(set->parts, 0, sizeof(set->parts));
		return;
	}
	for (struct cell *cell = set->newest; cell != NULL; cell = cell->older)
		uncache(set, cell);
}

void
write_set_reset(struct write_set *set, size_t write_count_max)
{
	size_t bucket_count = BUCKETS_MIN;

	if (set->cell_count > 0)
		set->last_cell_count = set->cell_count;
	/* Commands on large values use several entries, batch after batch. */
	if (write_count_max < set->last_cell_count &&
	    set->last_cell_count <= write_count_max * CELLS_PER_COMMAND_MAX &&
	    set->last_cell_count <= KEEP_WRITES_MAX)
		write_count_max = set->last_cell_count;
	if (set->prefix_size > 0)
		clear_part_cache(set);
	node_pool_reset(&set->pool);
	set->count = set->kept = set->range_count = 0;
	set->cell_count = set->prefix_size = 0;
	set->newest = NULL;
	set->block = (struct cell_block){0};
	set->group = (struct write_mark){0};
	if (set->capacity > KEEP_WRITES_MAX ||
	    set->bucket_capacity > 2 * KEEP_WRITES_MAX)
		free_tables(set);
	while (bucket_count < 2 * write_count_max)
		bucket_count *= 2;
	rehash(set, bucket_count);
}

void
write_set_grow(struct write_set *set)
{
	set->capacity = set->capacity == 0 ? WRITES_MIN : 2 * set->capacity;
	set->writes =
	    mem_resize(set->writes, set->capacity * sizeof(*set->writes));
}

void
write_set_add(struct write_set *set, const struct entry *entry, uint64_t hash)
{
	struct cell *cell = cell_find_or_add(set, entry->key, hash);

	cell_save(set, cell);
	if (cell->state.write != NO_WRITE)
		cell_keep_version(set, cell);
	cell->state.write = (uint32_t)set->count;
	cell_describe(cell, write_set_append(set, cell, entry->sequence),
	    entry->kind, entry->type, entry->deadline_ms);
	node_pool_borrow(&set->pool, &cell->state.value, entry->value);
}

/* Adds the write, and returns the buffer that is to get its value. */
static struct node_buffer *
put(struct write_set *set, const struct entry *entry, uint64_t hash)
{
	struct cell *cell = cell_find_or_add(set, entry->key, hash);

	cell_describe(cell, cell_write(set, cell, entry->sequence), entry->kind,
	    entry->type, entry->deadline_ms);
	return &cell->state.value;
}

void
write_set_put(struct write_set *set, const struct entry *entry, uint64_t hash)
{
	node_pool_borrow(&set->pool, put(set, entry, hash), entry->value);
}

void
write_set_put_part(
    struct write_set *set, const struct entry *entry, uint64_t hash)
{
	node_pool_set(&set->pool, put(set, entry, hash), entry->value, 0);
}

void
write_set_keep(struct write_set *set)
{
	set->kept = set->count;
}

void
write_set_add_range(struct write_set *set, const struct range_tombstone *range)
{
	CHECK(set->range_count < WRITE_SET_RANGES_MAX);
	set->ranges[set->range_count++] =
	    (struct range_tombstone){.start = write_set_dup(set, range->start),
		.end = write_set_dup(set, range->end),
		.sequence = range->sequence};
	(void)write_set_append(set, NULL, range->sequence);
}

struct arena *
write_set_scratch(struct write_set *set)
{
	return &set->scratch;
}

struct arena *
write_set_memory(struct write_set *set)
{
	return &set->pool.memory;
}

struct slice
write_set_dup(struct write_set *set, struct slice bytes)
{
	return arena_dup(&set->pool.memory, bytes);
}

enum lookup
write_set_find_open(struct write_set *set, struct slice key, uint64_t hash,
    struct entry *out, struct open_value *open)
{
	struct cell *cell = cell_find(set, key, hash);
	uint64_t covered =
	    UNLIKELY(set->range_count > 0) ? cell_cover(set, cell, key) : 0;

	if (covered != 0) {
		*out = (struct entry){
		    .key = key, .sequence = covered, .kind = ENTRY_TOMBSTONE};
		return LOOKUP_FOUND;
	}
	if (cell == NULL)
		return LOOKUP_ABSENT;
	/* A kept version is encoded before the command edits its rows. */
	if (cell->state.needs_encoding &&
	    (open == NULL || cell_is_kept(set, cell)))
		cell_encode(set, cell);
	if (open != NULL && cell->state.is_open)
		open->head = cell->state.head;
	else if (open != NULL && cell->state.value.capacity > 0 &&
	    !cell_is_kept(set, cell))
		open->cell = cell;
	if (cell->state.write == NO_WRITE)
		return LOOKUP_ABSENT;
	write_to_entry(&set->writes[cell->state.write],
	    node_buffer_slice(&cell->state.value), out);
	return LOOKUP_FOUND;
}

enum lookup
write_set_find(
    struct write_set *set, struct slice key, uint64_t hash, struct entry *out)
{
	return write_set_find_open(set, key, hash, out, NULL);
}

size_t
write_set_range_count(const struct write_set *set)
{
	return set->range_count;
}

uint64_t
write_set_copy_count(const struct write_set *set)
{
	return set->pool.copy_count;
}

/* Groups and transactions */

void
write_set_commit(struct write_set *set)
{
	set->group = (struct write_mark){
	    set->count, set->range_count, set->newest, set->block};
	node_pool_commit(&set->pool);
}

/* The pool's undo log restores the cells that remain. */
static void
return_to(struct write_set *set, struct write_mark mark)
{
	while (set->newest != mark.newest)
		remove_newest_cell(set);
	set->count = mark.count;
	set->block = mark.block;
	set->range_count = mark.range_count;
	if (set->kept > mark.count)
		set->kept = mark.count;
	set->group = mark;
}

void
write_set_undo(struct write_set *set)
{
	return_to(set, set->group);
	node_pool_undo(&set->pool);
}

void
write_set_begin_transaction(struct write_set *set)
{
	/* Parts may have been loaded since the last group. */
	write_set_commit(set);
	set->transaction = set->group;
	node_pool_begin_transaction(&set->pool);
}

void
write_set_end_transaction(struct write_set *set)
{
	node_pool_end_transaction(&set->pool);
}

void
write_set_abort_transaction(struct write_set *set)
{
	return_to(set, set->transaction);
	node_pool_abort_transaction(&set->pool);
}

/* Emitting */

struct apply_need
write_set_finish(struct write_set *set, bool encodes_heads)
{
	struct apply_need need = {.ranges = set->range_count};

	for (size_t i = 0; i < set->range_count; i++)
		need.bytes +=
		    set->ranges[i].start.size + set->ranges[i].end.size;
	for (size_t i = 0; i < set->count; i++) {
		struct write *write = &set->writes[i];
		struct cell *cell = write->cell;

		if (cell == NULL)
			continue;
		if (cell->state.write == i) {
			if (cell->state.needs_encoding && encodes_heads)
				cell_encode(set, cell);
			else if (cell->state.needs_encoding)
				need.bytes +=
				    large_head_bytes_max(cell_head(cell));
			write->is_passed = false;
			write->value = cell->state.value.data;
			write->value_size = cell->state.value.size;
		}
		if (write->is_passed)
			continue;
		need.entries++;
		need.bytes += cell->key_size + write->value_size;
	}
	return need;
}

/* Returns the number of the first write that it has not covered. */
static size_t
put_ahead(
    const struct write_set *set, size_t first, const struct apply_store *store)
{
	uint64_t hashes[WRITES_AHEAD];
	size_t count = 0;

	for (; first < set->count && count < WRITES_AHEAD; first++)
		if (set->writes[first].cell != NULL &&
		    !set->writes[first].is_passed)
			hashes[count++] = set->writes[first].cell->hash;
	if (count > 1)
		store->put_ahead(store->context, hashes, count);
	return first;
}

/* Skips passed nodes and buckets: their commands have written the key too. */
void
write_set_emit(struct write_set *set, const struct apply_store *store)
{
	const struct range_tombstone *range = set->ranges;
	size_t ahead = store->put_ahead != NULL ? 0 : SIZE_MAX;

	for (size_t i = 0; i < set->count; i++) {
		const struct write *write = &set->writes[i];
		struct entry entry;

		if (i == ahead)
			ahead = put_ahead(set, i, store);
		if (write->cell == NULL) {
			store->delete_range(store->context, range++);
		} else if (!write->is_passed) {
			write_to_entry(write,
			    slice_of(write->value, write->value_size), &entry);
			store->put(store->context, &entry, write->cell->hash);
		} else if (write->cell->version == 0 && store->pass != NULL) {
			write_to_entry(write,
			    slice_of(write->value, write->value_size), &entry);
			store->pass(store->context, &entry);
		}
	}
}
