/*
 * start_gate - keeps a shard's node from serving keys between its start and the
 * sharder's check that it still owns them (workers/sharder/README.md).
 *
 * The gate is the file `start-gate` in the runtime directory, with one byte:
 * '0' while it is closed, and then '1'. Without the file it is open. A new
 * server program empties that directory, and creates the gate again only if it
 * was still closed (supervisor/node/reexec.h).
 */
#ifndef COMMON_IPC_START_GATE_H
#define COMMON_IPC_START_GATE_H

#include <stdbool.h>

#include "common/base/attributes.h"
#include "common/base/status.h"

struct file;

/* For the server, before it starts any worker. */
enum status
start_gate_create(const char *runtime_directory, struct error *err) MUST_CHECK;

bool start_gate_is_closed(const char *runtime_directory);

/*
 * For the sharder, before it enters its sandbox. Sets *out to the file, which
 * the caller closes, or to NULL if the gate is open.
 */
enum status start_gate_take(const char *runtime_directory, struct file **out,
    struct error *err) MUST_CHECK;

enum status start_gate_open(struct file *gate, struct error *err) MUST_CHECK;

#endif
