#include "workers/indexer/search/segment/segment_pool.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "common/engine/lsm/table/block_cache.h"
#include "common/os/small_file.h"
#include "workers/indexer/search/segment/segment.h"

/* Without a cache, each file would keep up to 16 KiB of its seek index. */
#define CACHE_BYTES ((size_t)512 << 10)
/* Linux's default of vm.max_map_count. */
#define MAPPINGS_DEFAULT 65530U
/* The other mappings are for the store's tables, and for large allocations. */
#define MAPPINGS_DIVISOR 4U

static size_t
read_mappings_max(void)
{
	char text[24];
	size_t count;

	small_file_text("/proc/sys/vm", "max_map_count", text, sizeof(text));
	count = strtoul(text, NULL, 10);
	return count > 0 ? count : MAPPINGS_DEFAULT;
}

void
segment_pool_init(struct segment_pool *pool, const char *directory)
{
	memset(pool, 0, offsetof(struct segment_pool, name));
	text_copy(pool->directory, PATH_BYTES_MAX, slice_of_string(directory));
	pool->open_count_max = read_mappings_max() / MAPPINGS_DIVISOR;
	pool->open_bytes_max = SIZE_MAX;
}

/* `spared` is an open file, or NULL. */
static void
close_excess(struct segment_pool *pool, const struct segment *spared)
{
	while (pool->open_count > 1 &&
	    (pool->open_count > pool->open_count_max ||
		pool->open_bytes > pool->open_bytes_max)) {
		struct segment *segment =
		    pool->open_files[rng_below(&pool->rng, pool->open_count)];

		if (segment != spared)
			segment_pool_close(segment);
	}
}

void
segment_pool_limit(struct segment_pool *pool, size_t bytes_max)
{
	pool->open_bytes_max = bytes_max;
	close_excess(pool, NULL);
}

static void
free_if_empty(struct segment_pool *pool)
{
	if (pool->open_count > 0)
		return;
	block_cache_close(pool->cache);
	mem_free(pool->open_files);
	pool->cache = NULL;
	pool->open_files = NULL;
	pool->open_bytes = 0;
}

enum status
segment_pool_open(struct segment *segment, struct error *err)
{
	struct segment_pool *pool = segment->pool;
	char path[PATH_BYTES_MAX];

	if (pool->cache == NULL) {
		pool->cache = block_cache_create(CACHE_BYTES);
		pool->open_bytes = CACHE_BYTES;
	}
	segment_path(segment, path);
	if (table_reader_open(path, segment->identity.number,
		segment->identity.lineage, segment->file_bytes, pool->cache,
		&segment->reader, err) != STATUS_OK) {
		free_if_empty(pool);
		return err->code;
	}
	segment->reader_bytes = table_reader_memory_bytes(segment->reader);
	segment->open_position = pool->open_count;
	pool->open_bytes += segment->reader_bytes;
	pool->open_files =
	    array_grow(pool->open_files, pool->open_count, sizeof(void *));
	pool->open_files[pool->open_count++] = segment;
	close_excess(pool, segment);
	return STATUS_OK;
}

void
segment_pool_close(struct segment *segment)
{
	struct segment_pool *pool = segment->pool;
	struct segment *last = pool->open_files[--pool->open_count];

	last->open_position = segment->open_position;
	pool->open_files[last->open_position] = last;
	pool->open_bytes -= segment->reader_bytes;
	table_pin_release(&pool->pin);
	table_reader_close(segment->reader);
	segment->reader = NULL;
	segment->reader_bytes = 0;
	free_if_empty(pool);
}
