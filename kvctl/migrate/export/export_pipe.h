/*
 * export_pipe - writes an export to standard output without stalling it.
 *
 * A node closes the connection of a client that reads nothing for
 * limits.request_timeout, and the export's snapshot is then lost. So the output
 * that a pipe does not take in time waits in a temporary file. If there is no
 * room for that file, writes block.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_PIPE_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_PIPE_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

/* Initially zeroed. */
struct export_pipe {
	struct file *backlog; /* NULL: none was needed yet */
	uint64_t start; /* of its bytes that are not written yet */
	uint64_t end;
};

void export_pipe_deinit(struct export_pipe *pipe);

enum status export_pipe_write(
    struct export_pipe *pipe, struct slice bytes, struct error *err) MUST_CHECK;

/* Writes the backlog, however long that takes. */
enum status
export_pipe_flush(struct export_pipe *pipe, struct error *err) MUST_CHECK;

#endif
