/*
 * worker_loads - tells the frontends of a node which script workers are busy.
 *
 * The file `script-loads.1` in the runtime directory has the time until which
 * each load holds. A frontend renews that, so the marks of a dead one expire.
 *
 * Failure  The loads are only hints. Without the file, all workers seem idle.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_WORKER_LOADS_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_WORKER_LOADS_H

#include <stdint.h>

#include "common/os/shared_file.h"

enum worker_load {
	WORKER_IDLE,
	WORKER_HAS_ROUND,
	WORKER_HAS_SLOW_SCRIPT,
};

struct worker_loads {
	struct shared_file file;
};

void
worker_loads_init(struct worker_loads *loads, const char *runtime_directory);
void worker_loads_deinit(struct worker_loads *loads);

/* Marks a worker with a load other than IDLE. An `end_ms` of 0 removes it. */
void worker_loads_set(struct worker_loads *loads, unsigned worker,
    enum worker_load load, uint64_t end_ms);

enum worker_load worker_loads_get(
    const struct worker_loads *loads, unsigned worker, uint64_t now_ms);

#endif
