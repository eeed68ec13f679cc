#include "common/engine/lsm/table/table_misses.h"

#include <fcntl.h>
#include <sys/mman.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/bus_guard.h"
#include "common/os/file.h"
#include "common/os/pages.h"

/* Of a process; descriptors are for connections. */
#define FILES_MAX 1024
#define WARY_COUNT 64
#define READ_BYTES (32u << 10)
/* Odd, because the misses of data and of their checksums alternate. */
#define PROBE_EVERY 15

static atomic_uint file_count;

struct table_file *
table_file_open(const char *path, size_t size_bytes)
{
	struct table_file opened = {.owners = 1, .map_size = size_bytes};
	struct error ignored;

	if (atomic_fetch_add_explicit(&file_count, 1, memory_order_relaxed) >=
		FILES_MAX ||
	    file_open(file_system_real(), path, &opened.file, &ignored) !=
		STATUS_OK ||
	    file_map(opened.file, size_bytes, false, &opened.map, &ignored) !=
		STATUS_OK) {
		file_close(opened.file);
		atomic_fetch_sub_explicit(&file_count, 1, memory_order_relaxed);
		return NULL;
	}
	(void)madvise(opened.map, size_bytes, MADV_RANDOM);
	return mem_dup(&opened, sizeof(opened));
}

void
table_file_release(struct table_file *file)
{
	if (file == NULL || --file->owners > 0)
		return;
	file_unmap(file->map, file->map_size);
	file_close(file->file);
	mem_free(file);
	atomic_fetch_sub_explicit(&file_count, 1, memory_order_relaxed);
}

void
table_misses_init(struct table_misses *misses)
{
	*misses = (struct table_misses){.skip_prefetch_count = WARY_COUNT};
	STAILQ_INIT(&misses->list);
}

void
table_misses_deinit(struct table_misses *misses)
{
	struct table_miss *miss;

	while ((miss = STAILQ_FIRST(&misses->list)) != NULL) {
		STAILQ_REMOVE_HEAD(&misses->list, link);
		table_file_release(miss->file);
		mem_free(miss);
	}
}

void
table_misses_add(struct table_misses *misses, struct table_file *file,
    uint64_t offset, uint64_t size_bytes)
{
	struct table_miss *miss = mem_new(sizeof(*miss));

	file->owners++;
	*miss = (struct table_miss){
	    .file = file, .offset = offset, .size_bytes = size_bytes};
	STAILQ_INSERT_TAIL(&misses->list, miss, link);
	if (!misses->is_new)
		misses->first_new = miss;
	misses->is_new = true;
	misses->skip_prefetch_count = WARY_COUNT;
}

void
table_misses_widen(struct table_misses *misses, uint64_t window_bytes)
{
	struct table_miss *miss = misses->first_new;
	uint64_t end;

	if (miss == NULL)
		return;
	end = miss->offset + miss->size_bytes;
	miss->offset -= miss->offset % window_bytes;
	end = u64_max(
	    end, u64_min(miss->offset + window_bytes, miss->file->map_size));
	miss->size_bytes = end - miss->offset;
}

void
table_misses_move(struct table_misses *misses, struct table_misses *into)
{
	misses->first_new = NULL;
	STAILQ_CONCAT(&into->list, &misses->list);
}

/*
 * ZFS serves pread() from a cache of its own, and leaves the page cache empty.
 * There only a page fault makes mincore() report the page. Elsewhere a probe
 * would add 5 % to the CPU time of each read, so only a sample is probed.
 */
static enum status
fill_page_cache(void *context, struct error *err)
{
	const struct table_miss *miss = context;
	struct table_file *file = miss->file;
	const uint8_t *start = (const uint8_t *)file->map + miss->offset;

	if ((file->bypasses_page_cache ||
		file->read_count++ % PROBE_EVERY == 0) &&
	    pages_missing_bytes(start, (size_t)miss->size_bytes) > 0) {
		file->bypasses_page_cache = true;
		pages_touch(start, (size_t)miss->size_bytes);
	}
	return STATUS_OK;
}

static enum status
read_miss(struct table_miss *miss, struct error *err)
{
	uint64_t end = miss->offset + miss->size_bytes;
	uint8_t bytes[READ_BYTES];
	size_t got;

	for (uint64_t offset = miss->offset; offset < end; offset += got) {
		size_t size = end - offset < READ_BYTES ? (size_t)(end - offset)
							: READ_BYTES;

		if (file_read_at(miss->file->file, offset, bytes, size, &got,
			err) != STATUS_OK)
			return err->code;
		if (got == 0)
			return error_set(err, STATUS_CORRUPT,
			    "%s has been truncated",
			    file_path(miss->file->file));
	}
	return bus_guard_run(fill_page_cache, miss, err);
}

void
table_misses_request(const struct table_misses *misses)
{
	const struct table_miss *miss;

	STAILQ_FOREACH(miss, &misses->list, link)
		(void)posix_fadvise(file_descriptor(miss->file->file),
		    (off_t)miss->offset, (off_t)miss->size_bytes,
		    POSIX_FADV_WILLNEED);
}

enum status
table_misses_read(const struct table_misses *misses, struct error *err)
{
	struct table_miss *miss;

	table_misses_request(misses);
	STAILQ_FOREACH(miss, &misses->list, link)
		if (read_miss(miss, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}
