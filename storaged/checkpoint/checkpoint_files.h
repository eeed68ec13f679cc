/*
 * checkpoint_files - creates a separate data directory from a catalog.
 *
 * Tables never change, so hard links to them (copies, if the file system has no
 * links), a fresh manifest and the identity form a complete store. There is no
 * journal, since the recovery point says that the tables hold everything. The
 * store id is kept, because every table contains it. A server empties its
 * runtime directory before using it, so the copy can replace the original or
 * run beside it.
 *
 * Durability  On STATUS_OK everything is on disk. An earlier crash leaves no
 *             directory with the target's name, but may leave TARGET.partial,
 *             which the next checkpoint to that target replaces.
 * Failure     Partial output is removed. STATUS_INVALID: the path is not
 *             absolute, or is on another file system. STATUS_CONFLICT: the
 *             target exists. STATUS_NOT_FOUND: its parent directory does not.
 * Threads     Any. The files of the catalog's tables must keep their names.
 */
#ifndef STORAGED_CHECKPOINT_CHECKPOINT_FILES_H
#define STORAGED_CHECKPOINT_CHECKPOINT_FILES_H

#include <stdatomic.h>

#include "common/base/status.h"

struct catalog;
struct shard_config;

/* Whether one can be made at `target`, the data directory to be. */
enum status checkpoint_files_check(const struct shard_config *config,
    const char *target, struct error *err) MUST_CHECK;

/* Makes it; `stop` ends it early with STATUS_SHUTDOWN. */
enum status checkpoint_files_write(const struct shard_config *config,
    const char *target, const struct catalog *catalog, const atomic_bool *stop,
    struct error *err) MUST_CHECK;

#endif
