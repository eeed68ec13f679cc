#include "storaged/tree/memtable_pool.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/os/path.h"
#include "common/store/store_files.h"
#include "storaged/tree/removal.h"

static void
find_path(const struct memtable_pool *pool, uint64_t number, char *path)
{
	store_file_path(path, pool->runtime_directory, STORE_MEMTABLE, number);
}

static void
remove_later(const struct memtable_pool *pool, struct memtable_writer *memtable)
{
	char path[PATH_BYTES_MAX];

	find_path(pool, memtable_writer_number(memtable), path);
	removal_add(pool->removal, memtable, path);
}

static struct memtable_writer *
extract_memtable(struct memtable_pool *pool, size_t index)
{
	struct memtable_writer *memtable = pool->memtables[index];

	pool->count--;
	memmove(&pool->memtables[index], &pool->memtables[index + 1],
	    (pool->count - index) * sizeof(struct memtable_writer *));
	return memtable;
}

void
memtable_pool_limit(
    struct memtable_pool *pool, size_t capacity_bytes, size_t count_max)
{
	size_t kept;

	pool->count_max = u64_min(count_max, MEMTABLE_POOL_COUNT_MAX);
	kept = capacity_bytes == pool->capacity_bytes ? pool->count_max : 0;
	pool->capacity_bytes = capacity_bytes;
	while (pool->count > kept)
		remove_later(pool, extract_memtable(pool, 0));
}

void
memtable_pool_add(struct memtable_pool *pool, struct memtable_writer *memtable)
{
	char path[PATH_BYTES_MAX];

	/* A memtable on the disk has another path, and costs disk writes. */
	find_path(pool, memtable_writer_number(memtable), path);
	if (pool->count_max == 0 || !memtable_writer_is_reusable(memtable) ||
	    !memtable_writer_has_capacity(memtable, pool->capacity_bytes) ||
	    strcmp(memtable_writer_path(memtable), path) != 0) {
		remove_later(pool, memtable);
		return;
	}
	/* The oldest file is the likeliest to be pinned by a snapshot. */
	if (pool->count == pool->count_max)
		remove_later(pool, extract_memtable(pool, 0));
	memtable_writer_retire(memtable);
	pool->memtables[pool->count++] = memtable;
}

struct memtable_writer *
memtable_pool_reuse(
    struct memtable_pool *pool, const struct memtable_options *options)
{
	char path[PATH_BYTES_MAX];

	if (options->capacity_bytes != pool->capacity_bytes)
		return NULL;
	find_path(pool, options->number, path);
	for (size_t i = 0; i < pool->count; i++) {
		if (memtable_writer_reuse(
			pool->memtables[i], pool->removal->fs, path, options))
			return extract_memtable(pool, i);
	}
	return NULL;
}

void
memtable_pool_clear(struct memtable_pool *pool)
{
	while (pool->count > 0) {
		struct memtable_writer *memtable = extract_memtable(pool, 0);
		struct error ignored;

		(void)!path_remove(pool->removal->fs,
		    memtable_writer_path(memtable), &ignored);
		memtable_writer_close(memtable);
	}
}
