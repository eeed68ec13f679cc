/*
 * state_file - memory that outlasts a worker, as a file in the runtime
 * directory. It begins zeroed, and lasts until the server exits or is upgraded.
 *
 * Failure    Without the file the worker logs a warning, and gets private
 *            memory.
 */
#ifndef FRONTEND_CORE_WORKER_STATE_FILE_H
#define FRONTEND_CORE_WORKER_STATE_FILE_H

#include <stddef.h>

#include "common/os/shared_file.h"

struct state_file {
	struct shared_file shared;
	void *fallback; /* NULL if the file is mapped */
};

/* Returns the bytes of `name`.state. Call before the sandbox is entered. */
void *state_file_map(struct state_file *file, const char *runtime_directory,
    const char *name, size_t size);

void state_file_unmap(struct state_file *file);

#endif
