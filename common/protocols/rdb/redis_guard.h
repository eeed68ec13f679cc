/*
 * redis_guard - a symbolic link in the place of a file of Redis, which keeps
 * Redis from starting empty. The link leads through itself, so every attempt to
 * open it fails with ELOOP. Its target names the export that Redis needs.
 */
#ifndef COMMON_PROTOCOLS_RDB_REDIS_GUARD_H
#define COMMON_PROTOCOLS_RDB_REDIS_GUARD_H

#include <stdbool.h>

#include "common/base/status.h"

/* Does nothing if `path` is taken. The caller syncs the directory. */
enum status redis_guard_create(
    const char *path, const char *export_name, struct error *err) MUST_CHECK;

/* Returns true if `path` is a guard that waits for this export. */
bool redis_guard_awaits(const char *path, const char *export_name);

#endif
