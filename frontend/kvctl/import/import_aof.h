/* import_aof - brings all that an append-only file of Redis has to a node. */
#ifndef FRONTEND_KVCTL_IMPORT_IMPORT_AOF_H
#define FRONTEND_KVCTL_IMPORT_IMPORT_AOF_H

#include <stdbool.h>

#include "common/base/status.h"
#include "common/os/path.h"
#include "frontend/kvctl/cli/kvctl.h"

/* Whether it is the folder of one, its manifest, or named by --format aof. */
bool import_aof_is(const struct kvctl *kvctl, const char *path);

/*
 * For --check: verifies the commands, and returns the file with the RDB part.
 * Fails if there is no such part, or if the AOF is damaged or truncated.
 */
enum status import_aof_base(const struct kvctl *kvctl, const char *path,
    char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/*
 * Its commands cannot be repeated, such as INCR. So the node has a mark of how
 * far they are done, with which the same call goes on after any death; and its
 * databases must be empty, or are cleared by --replace once the whole AOF has
 * been read.
 */
enum exit_code import_aof(const struct kvctl *kvctl, const char *path);

#endif
