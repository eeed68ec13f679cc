#include "common/engine/quota/access_log.h"

#include <sys/mman.h>

#include "common/base/check.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/shared_file.h"

struct access_log *
access_log_create(void)
{
	void *log = mmap(NULL, sizeof(struct access_log),
	    PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	CHECK(log != MAP_FAILED);
	return log;
}

struct access_log *
access_log_open(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct shared_file file;
	struct error ignored;

	path_join(path, runtime_directory, "accesses.1");
	if (shared_file_map(path, sizeof(struct access_log), SHARED_FILE_WRITE,
		&file, &ignored) == STATUS_OK)
		return file.bytes;
	return access_log_create();
}

void
access_log_close(struct access_log *log)
{
	if (log != NULL)
		file_unmap(log, sizeof(*log));
}

/* Limits `count` to the cells from `position` to the end of the ring. */
static size_t
contiguous_count(uint64_t position, size_t count)
{
	size_t room = ACCESS_LOG_HASHES - position % ACCESS_LOG_HASHES;

	return count < room ? count : room;
}

void
access_log_add(struct access_log *log, const uint32_t *hashes, size_t count)
{
	uint64_t position = atomic_fetch_add(&log->end, count);

	while (count > 0) {
		_Atomic uint32_t *cells =
		    &log->hashes[position % ACCESS_LOG_HASHES];
		size_t part = contiguous_count(position, count);

#pragma GCC unroll 8
		for (size_t i = 0; i < part; i++)
			atomic_store_explicit(
			    &cells[i], hashes[i], memory_order_relaxed);
		position += part;
		hashes += part;
		count -= part;
	}
}

size_t
access_log_read(struct access_log *log, uint64_t *position, uint32_t *hashes,
    size_t count_max)
{
	uint64_t end = log->end;
	uint64_t start = end - *position > ACCESS_LOG_HASHES
	    ? end - ACCESS_LOG_HASHES
	    : *position;
	size_t count = contiguous_count(
	    start, end - start < count_max ? end - start : count_max);
	_Atomic uint32_t *cells = &log->hashes[start % ACCESS_LOG_HASHES];

#pragma GCC unroll 8
	for (size_t i = 0; i < count; i++)
		hashes[i] =
		    atomic_load_explicit(&cells[i], memory_order_relaxed);
	*position = start + count;
	return count;
}
