#include "common/engine/lsm/memtable/memtable_writer.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/memtable/memtable_deadlines.h"
#include "common/engine/lsm/memtable/memtable_map.h"
#include "common/engine/lsm/memtable/memtable_recycler.h"
#include "common/engine/lsm/memtable/memtable_tiers.h"
#include "common/os/file.h"
#include "common/os/file_lock.h"
#include "common/os/path.h"

#define PAGE_BYTES 4096

/* What a memtable spends on an entry of a new key, beside its bytes. */
#define ENTRY_OVERHEAD_BYTES                                              \
	(offsetof(struct memtable_node, key) +                            \
	    offsetof(struct memtable_version, bytes) + sizeof(uint64_t) + \
	    2 * (MEMTABLE_UNIT_BYTES - 1))
#define RANGE_OVERHEAD_BYTES \
	(offsetof(struct memtable_range, bytes) + MEMTABLE_UNIT_BYTES - 1)

/* One bucket for so many bytes: about one for each small entry. */
#define BUCKET_EVERY_BYTES 128

/*
 * Finding the pins takes system calls, so the writer does it each time that
 * this fraction of the memtable was superseded.
 */
#define RECYCLE_DIVISOR 128

static_assert(
    MEMTABLE_CAPACITY_BYTES_MAX / MEMTABLE_UNIT_BYTES <= MEMTABLE_PART,
    "no offset has the bit");

struct memtable_writer {
	struct file *file; /* owned */
	bool is_reusable;
	uint8_t *base;
	size_t size_bytes;
	size_t low; /* where the free space begins */
	size_t used_fixed; /* bytes of header and buckets */
	struct memtable_header *header;
	_Atomic uint64_t *buckets;
	uint32_t newest_node;
	uint64_t first_sequence;
	struct memtable_tiers tiers;
	struct memtable_stats stats;
	struct memtable_deadlines deadlines;
	struct memtable_recycler *recycler; /* owned; NULL: not recycling */
	size_t recycle_at_bytes; /* of stats.rewritten_bytes */
	struct memtable_reader reader;
};

static uint32_t
bucket_count_for(size_t size_bytes)
{
	uint32_t count = 1;

	while ((size_t)count * 2 <= size_bytes / BUCKET_EVERY_BYTES)
		count *= 2;
	return count;
}

static void
header_seal(struct memtable_header *header)
{
	header->checksum = hash64(
	    slice_of(header, offsetof(struct memtable_header, checksum)));
}

static void
header_fill(struct memtable_header *header,
    const struct memtable_options *options, size_t size_bytes)
{
	header->magic = MEMTABLE_MAGIC;
	header->version = MEMTABLE_VERSION;
	header->shard = options->shard;
	header->number = options->number;
	memcpy(header->store_id, options->store_id, MEMTABLE_STORE_ID_BYTES);
	header->first_sequence = options->first_sequence;
	header->capacity_bytes = size_bytes;
	header->bucket_count = bucket_count_for(size_bytes);
	header_seal(header);
}

/* A new file of zeroes at `path`, its space reserved, mapped to write. */
static enum status
map_new_file(struct file_system *fs, const char *path, size_t size_bytes,
    struct file **out, void **base, struct error *err)
{
	struct file *file;
	struct error ignored;

	*base = NULL;
	/* A name in use belongs to a dead one: leave it to who has it open. */
	if (path_remove(fs, path, err) != STATUS_OK ||
	    file_create(fs, path, &file, err) != STATUS_OK)
		return err->code;
	if (file_map_new(file, size_bytes, base, err) == STATUS_OK) {
		*out = file;
		return STATUS_OK;
	}
	file_close(file);
	/* The first error is the one to report. */
	if (path_remove(fs, path, &ignored) != STATUS_OK)
		error_wrap(err, "cannot remove the file");
	return error_wrap(err, "memtable of %zu bytes", size_bytes);
}

static size_t
round_to_pages(size_t bytes)
{
	return (bytes + PAGE_BYTES - 1) & ~(size_t)(PAGE_BYTES - 1);
}

/* Begins an empty memtable in a mapping whose header and buckets are zero. */
static void
init_writer(struct memtable_writer *writer, struct file *file, void *base,
    const struct memtable_options *options)
{
	size_t size_bytes = round_to_pages(options->capacity_bytes);

	memset(writer, 0, sizeof(*writer));
	header_fill(base, options, size_bytes);
	writer->file = file;
	writer->base = base;
	writer->size_bytes = size_bytes;
	writer->header = base;
	writer->buckets = (_Atomic uint64_t *)(writer->header + 1);
	writer->first_sequence = options->first_sequence;
	memtable_map_init(&writer->reader, base, size_bytes);
	writer->used_fixed = (size_t)writer->reader.first * MEMTABLE_UNIT_BYTES;
	writer->low = writer->used_fixed;
	memtable_tiers_init(&writer->tiers, base, size_bytes);
}

enum status
memtable_writer_create(struct file_system *fs, const char *path,
    const struct memtable_options *options, struct memtable_writer **out,
    struct error *err)
{
	size_t size_bytes = round_to_pages(options->capacity_bytes);
	struct file *file = NULL;
	void *base;

	*out = NULL;
	CHECK(size_bytes >= MEMTABLE_CAPACITY_BYTES_MIN);
	CHECK(size_bytes <= MEMTABLE_CAPACITY_BYTES_MAX);
	if (map_new_file(fs, path, size_bytes, &file, &base, err) != STATUS_OK)
		return err->code;
	*out = mem_new(sizeof(**out));
	init_writer(*out, file, base, options);
	/* No reader knows the file yet, so only the system can refuse. */
	(*out)->is_reusable = file_is_unshared(file);
	return STATUS_OK;
}

void
memtable_writer_enable_recycling(struct memtable_writer *writer)
{
	CHECK(writer->stats.version_count == 0 && writer->recycler == NULL);
	writer->header->version = MEMTABLE_VERSION_RECYCLING;
	header_seal(writer->header);
	writer->reader.is_recycling = true;
	writer->recycler =
	    memtable_recycler_create(writer->base, writer->size_bytes);
}

bool
memtable_writer_wants_recycling(const struct memtable_writer *writer)
{
	return writer->recycler != NULL &&
	    writer->stats.rewritten_bytes > writer->recycle_at_bytes;
}

void
memtable_writer_recycle(struct memtable_writer *writer, uint64_t published)
{
	_Atomic uint64_t *recycled = &writer->header->recycled_sequence;
	uint64_t oldest = published;

	if (!memtable_writer_wants_recycling(writer))
		return;
	writer->recycle_at_bytes = writer->stats.rewritten_bytes +
	    writer->size_bytes / RECYCLE_DIVISOR;
	/* Either a new pin is found here, or its owner loads `published`. */
	atomic_thread_fence(memory_order_seq_cst);
	if (!file_lock_find_first(writer->file, &oldest) ||
	    oldest <= atomic_load_explicit(recycled, memory_order_relaxed))
		return;
	atomic_store_explicit(recycled, oldest, memory_order_relaxed);
	/* A reader that sees an overwritten byte must see that sequence. */
	atomic_thread_fence(memory_order_seq_cst);
	memtable_recycler_free(writer->recycler, oldest);
}

bool
memtable_writer_is_reusable(const struct memtable_writer *writer)
{
	return writer->is_reusable;
}

/* A reader checks the magic number once, after it has opened the file. */
void
memtable_writer_retire(struct memtable_writer *writer)
{
	writer->header->magic = 0;
	atomic_thread_fence(memory_order_seq_cst);
}

/*
 * A reader that opens the file after file_is_unshared() finds no magic number,
 * or the new memtable's number. So it fails, and opens the current view.
 */
bool
memtable_writer_reuse(struct memtable_writer *writer, struct file_system *fs,
    const char *path, const struct memtable_options *options)
{
	struct error ignored;

	CHECK(writer->header->magic == 0);
	CHECK(memtable_writer_has_capacity(writer, options->capacity_bytes));
	if (!file_is_unshared(writer->file) ||
	    path_rename(fs, file_path(writer->file), path, &ignored) !=
		STATUS_OK)
		return false;
	file_set_path(writer->file, path);
	memset(writer->base, 0, writer->used_fixed);
	/* The old number must be gone before the magic number is back. */
	atomic_thread_fence(memory_order_seq_cst);
	memtable_tiers_deinit(&writer->tiers);
	memtable_deadlines_deinit(&writer->deadlines);
	memtable_recycler_close(writer->recycler);
	init_writer(writer, writer->file, writer->base, options);
	writer->is_reusable = true;
	return true;
}

bool
memtable_writer_has_capacity(
    const struct memtable_writer *writer, size_t capacity_bytes)
{
	return writer->size_bytes == round_to_pages(capacity_bytes);
}

const char *
memtable_writer_path(const struct memtable_writer *writer)
{
	return file_path(writer->file);
}

void
memtable_writer_close(struct memtable_writer *writer)
{
	if (writer == NULL)
		return;
	file_unmap(writer->base, writer->size_bytes);
	file_close(writer->file);
	memtable_tiers_deinit(&writer->tiers);
	memtable_deadlines_deinit(&writer->deadlines);
	memtable_recycler_close(writer->recycler);
	mem_free(writer);
}

bool
memtable_writer_fits(const struct memtable_writer *writer, size_t entries,
    size_t bytes, size_t ranges)
{
	/* What merges are yet to write is as good as taken. */
	size_t free_bytes =
	    writer->tiers.high - writer->low - writer->tiers.due_bytes;
	size_t keys = writer->stats.key_count;

	if (writer->stats.range_count > 0 &&
	    writer->stats.range_count + ranges > MEMTABLE_RANGES_MAX)
		return false;
	if (writer->stats.recycled_bytes >
		MEMTABLE_RECYCLED_TIMES_MAX * writer->size_bytes &&
	    entries > 0)
		return false;
	/* Each of the terms alone first: no sum of them can overflow then. */
	if (entries > free_bytes || bytes > free_bytes || ranges > free_bytes)
		return false;
	return bytes + entries * ENTRY_OVERHEAD_BYTES +
	    ranges * RANGE_OVERHEAD_BYTES +
	    memtable_tiers_bytes(keys + entries) - memtable_tiers_bytes(keys) <=
	    free_bytes;
}

size_t
memtable_capacity_for(size_t entries, size_t bytes, size_t ranges)
{
	size_t needed = sizeof(struct memtable_header) + bytes +
	    entries * ENTRY_OVERHEAD_BYTES + ranges * RANGE_OVERHEAD_BYTES +
	    memtable_tiers_bytes(entries);

	/* Of all bytes, the buckets take one in sixteen at most. */
	needed += needed / 15 + PAGE_BYTES;
	needed -= needed % PAGE_BYTES;
	return u64_max(needed, MEMTABLE_CAPACITY_BYTES_MIN);
}

/* Takes `size` bytes off the free space at its lower end. */
static uint32_t
take_space(struct memtable_writer *writer, size_t size)
{
	size_t offset = writer->low;

	size = memtable_round(size);
	CHECK(writer->tiers.high - offset >= size);
	writer->low = offset + size;
	return (uint32_t)(offset / MEMTABLE_UNIT_BYTES);
}

static void *
at(const struct memtable_writer *writer, uint32_t offset)
{
	return writer->base + (size_t)offset * MEMTABLE_UNIT_BYTES;
}

/* Sequences never fall; a command that writes several entries has one. */
static void
sequence_take(struct memtable_writer *writer, uint64_t sequence)
{
	struct memtable_stats *stats = &writer->stats;

	CHECK(sequence >= writer->first_sequence);
	CHECK(sequence >= stats->sequence_max);
	CHECK(sequence < UINT64_C(1) << (64 - ENTRY_TAG_SEQUENCE_SHIFT));
	if (stats->sequence_min == 0)
		stats->sequence_min = sequence;
	stats->sequence_max = sequence;
}

/* The newest version of the node has this deadline. */
static void
deadline_add(struct memtable_writer *writer, const struct memtable_node *node,
    uint64_t deadline_ms)
{
	struct memtable_stats *stats = &writer->stats;
	struct memtable_deadline deadline = {
	    .deadline_ms = deadline_ms,
	    .node = (uint32_t)((size_t)((const uint8_t *)node - writer->base) /
		MEMTABLE_UNIT_BYTES),
	    .version = memtable_node_newest(node),
	};

	memtable_deadlines_add(&writer->deadlines, &deadline);
	if (stats->deadline_min == 0 || deadline_ms < stats->deadline_min)
		stats->deadline_min = deadline_ms;
	if (deadline_ms > stats->deadline_max)
		stats->deadline_max = deadline_ms;
}

/* Prefers freed memory. */
static uint32_t
take_part_space(struct memtable_writer *writer, size_t size)
{
	uint32_t offset = memtable_recycler_take(writer->recycler, size);

	if (offset != 0) {
		writer->stats.recycled_bytes += size;
		return offset;
	}
	writer->stats.recyclable_bytes += size;
	return take_space(writer, size);
}

/*
 * Writes a version that leads on to `older`, and returns the node's new word
 * `newest`. `flag` is MEMTABLE_PART or 0.
 */
static inline __attribute__((always_inline)) uint32_t
version_write(struct memtable_writer *writer, const struct entry *entry,
    uint32_t older, uint32_t flag)
{
	size_t deadline_size =
	    entry->deadline_ms == 0 ? 0 : sizeof(entry->deadline_ms);
	size_t size = offsetof(struct memtable_version, bytes) + deadline_size +
	    entry->value.size;
	uint32_t offset = flag == 0 ? take_space(writer, size)
				    : take_part_space(writer, size);
	struct memtable_version *version = at(writer, offset);

	version->tag = entry_tag(entry);
	version->older = older;
	version->value_size = (uint32_t)entry->value.size;
	if (deadline_size > 0)
		memcpy(version->bytes, &entry->deadline_ms, deadline_size);
	if (entry->value.size > 0)
		memcpy(version->bytes + deadline_size, entry->value.data,
		    entry->value.size);
	return offset | flag;
}

static __attribute__((noinline)) uint32_t
supersede_part(
    struct memtable_writer *writer, const struct entry *entry, uint32_t older)
{
	memtable_recycler_supersede(writer->recycler, older, entry->sequence);
	return version_write(writer, entry, older, MEMTABLE_PART);
}

/* A node keeps the flag with which it was created. */
static inline void
node_update(struct memtable_writer *writer, struct memtable_node *node,
    const struct entry *entry)
{
	uint32_t older =
	    atomic_load_explicit(&node->newest, memory_order_relaxed);

	atomic_store_explicit(&node->newest,
	    (older & MEMTABLE_PART) == 0
		? version_write(writer, entry, older, 0)
		: supersede_part(writer, entry, older & ~MEMTABLE_PART),
	    memory_order_release);
}

static inline struct memtable_node *
node_find(const struct memtable_writer *writer, uint32_t head, struct slice key,
    uint64_t hash)
{
	while (head != 0) {
		struct memtable_node *node = at(writer, head);

		if (node->hash == (uint32_t)(hash >> 32) &&
		    slice_equal(slice_of(node->key, node->key_size), key))
			return node;
		head = node->next;
	}
	return NULL;
}

/* Adds a node with one version and makes it known to readers. */
static inline __attribute__((always_inline)) struct memtable_node *
node_add(struct memtable_writer *writer, const struct entry *entry,
    uint64_t hash, _Atomic uint64_t *bucket, uint32_t flag)
{
	uint32_t offset = take_space(
	    writer, offsetof(struct memtable_node, key) + entry->key.size);
	struct memtable_node *node = at(writer, offset);
	uint64_t before = atomic_load_explicit(bucket, memory_order_relaxed);
	uint64_t marks = (before >> 32 << 32) | memtable_bucket_mark(hash);

	node->next = (uint32_t)before;
	node->previous = writer->newest_node;
	node->hash = (uint32_t)(hash >> 32);
	node->key_size = (uint32_t)entry->key.size;
	memcpy(node->key, entry->key.data, entry->key.size);
	atomic_store_explicit(&node->newest,
	    version_write(writer, entry, 0, flag), memory_order_relaxed);
	atomic_store_explicit(bucket, marks | offset, memory_order_release);
	atomic_store_explicit(
	    &writer->header->newest_node, offset, memory_order_release);
	writer->newest_node = offset;
	writer->stats.key_count++;
	memtable_tiers_add(&writer->tiers, offset, writer->low);
	return node;
}

static inline __attribute__((always_inline)) void
add_entry(struct memtable_writer *writer, const struct entry *entry,
    uint64_t hash, bool is_part)
{
	_Atomic uint64_t *bucket =
	    &writer->buckets[hash & writer->reader.bucket_mask];
	struct memtable_node *node;

	CHECK(entry->key.size > 0);
	CHECK(entry->key.size <= MEMTABLE_KEY_BYTES_MAX);
	CHECK(entry->value.size <= MEMTABLE_VALUE_BYTES_MAX);
	CHECK(entry->kind == ENTRY_PUT ||
	    (entry->kind == ENTRY_TOMBSTONE &&
		!value_type_has_header(entry->type)));
	CHECK_SLOW(hash == hash64(entry->key));
	sequence_take(writer, entry->sequence);
	node = node_find(
	    writer, memtable_map_head(&writer->reader, hash), entry->key, hash);
	if (node == NULL) {
		node = node_add(writer, entry, hash, bucket,
		    is_part && writer->recycler != NULL ? MEMTABLE_PART : 0);
	} else {
		node_update(writer, node, entry);
		if (is_part)
			writer->stats.rewritten_bytes += entry->value.size;
	}
	writer->stats.version_count++;
	writer->stats.tombstone_count += entry->kind == ENTRY_TOMBSTONE;
	if (entry->deadline_ms != 0)
		deadline_add(writer, node, entry->deadline_ms);
}

void
memtable_writer_add(
    struct memtable_writer *writer, const struct entry *entry, uint64_t hash)
{
	add_entry(writer, entry, hash, false);
}

void
memtable_writer_add_part(
    struct memtable_writer *writer, const struct entry *entry, uint64_t hash)
{
	add_entry(writer, entry, hash, true);
}

bool
memtable_writer_take_deadline(
    struct memtable_writer *writer, uint64_t now_ms, struct entry *out)
{
	const struct memtable_version *version;
	const struct memtable_node *node;
	struct memtable_deadline deadline;

	if (!memtable_deadlines_take(&writer->deadlines, now_ms, &deadline))
		return false;
	node = at(writer, deadline.node);
	version = at(writer, deadline.version);
	*out = (struct entry){
	    .key = slice_of(node->key, node->key_size),
	    .sequence = version->tag >> ENTRY_TAG_SEQUENCE_SHIFT,
	    .deadline_ms = deadline.deadline_ms,
	    .kind = ENTRY_PUT,
	};
	return true;
}

void
memtable_writer_add_range(
    struct memtable_writer *writer, const struct range_tombstone *tombstone)
{
	_Atomic uint32_t *newest = &writer->header->newest_range;
	struct slice start = tombstone->start;
	struct slice end = tombstone->end;
	struct memtable_range *range;
	uint32_t offset;

	CHECK(start.size <= MEMTABLE_KEY_BYTES_MAX);
	CHECK(end.size <= MEMTABLE_KEY_BYTES_MAX);
	sequence_take(writer, tombstone->sequence);
	offset = take_space(writer,
	    offsetof(struct memtable_range, bytes) + start.size + end.size);
	range = at(writer, offset);
	range->sequence = tombstone->sequence;
	range->previous = atomic_load_explicit(newest, memory_order_relaxed);
	range->start_size = (uint32_t)start.size;
	range->end_size = (uint32_t)end.size;
	if (start.size > 0)
		memcpy(range->bytes, start.data, start.size);
	if (end.size > 0)
		memcpy(range->bytes + start.size, end.data, end.size);
	atomic_store_explicit(newest, offset, memory_order_release);
	writer->stats.range_count++;
}

struct memtable_reader *
memtable_writer_reader(struct memtable_writer *writer)
{
	return &writer->reader;
}

const struct memtable_stats *
memtable_writer_stats(struct memtable_writer *writer)
{
	writer->stats.free_bytes =
	    writer->tiers.high - writer->low - writer->tiers.due_bytes;
	writer->stats.used_bytes =
	    writer->size_bytes - writer->used_fixed - writer->stats.free_bytes;
	return &writer->stats;
}

uint64_t
memtable_writer_number(const struct memtable_writer *writer)
{
	return writer->reader.number;
}

void
memtable_writer_link(
    struct memtable_writer *writer, const struct memtable_writer *successor)
{
	atomic_store_explicit(&writer->header->successor,
	    successor->reader.number, memory_order_release);
}
