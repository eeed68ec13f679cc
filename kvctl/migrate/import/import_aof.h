/* import_aof - imports a whole Redis append-only file into a node. */
#ifndef KVCTL_MIGRATE_IMPORT_IMPORT_AOF_H
#define KVCTL_MIGRATE_IMPORT_IMPORT_AOF_H

#include <stdbool.h>

#include "common/base/status.h"
#include "common/os/path.h"
#include "kvctl/cli/kvctl.h"

/* Whether it is the folder of one, its manifest, or named by --format aof. */
bool import_aof_is(const struct kvctl *kvctl, const char *path);

/*
 * For --check: verifies the commands, and returns the file with the RDB part.
 * Fails if there is no such part, or if the AOF is damaged or truncated.
 */
enum status import_aof_base(const struct kvctl *kvctl, const char *path,
    char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/*
 * Commands such as INCR are not idempotent. The node therefore stores a
 * progress mark, from which the same call resumes after any crash. The target
 * databases must be empty, or --replace clears them once the whole AOF has been
 * read.
 */
enum exit_code import_aof(const struct kvctl *kvctl, const char *path);

#endif
