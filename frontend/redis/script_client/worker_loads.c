#include "frontend/redis/script_client/worker_loads.h"

#include <stdatomic.h>

#include "common/base/check.h"
#include "common/os/path.h"

/* More than scripts.workers allows. */
#define WORKERS_MAX 64U

struct page {
	_Atomic uint64_t end_ms[WORKERS_MAX][WORKER_HAS_SLOW_SCRIPT];
};

void
worker_loads_init(struct worker_loads *loads, const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	path_join(path, runtime_directory, "script-loads.1");
	if (shared_file_map(path, sizeof(struct page), SHARED_FILE_WRITE,
		&loads->file, &ignored) != STATUS_OK)
		loads->file = (struct shared_file){0};
}

void
worker_loads_deinit(struct worker_loads *loads)
{
	shared_file_unmap(&loads->file);
}

void
worker_loads_set(struct worker_loads *loads, unsigned worker,
    enum worker_load load, uint64_t end_ms)
{
	struct page *page = loads->file.bytes;

	CHECK(worker < WORKERS_MAX && load != WORKER_IDLE);
	if (page != NULL)
		atomic_store_explicit(&page->end_ms[worker][load - 1], end_ms,
		    memory_order_relaxed);
}

enum worker_load
worker_loads_get(
    const struct worker_loads *loads, unsigned worker, uint64_t now_ms)
{
	const struct page *page = loads->file.bytes;
	enum worker_load load =
	    page != NULL ? WORKER_HAS_SLOW_SCRIPT : WORKER_IDLE;

	while (load != WORKER_IDLE &&
	    atomic_load(&page->end_ms[worker][load - 1]) <= now_ms)
		load--;
	return load;
}
