/*
 * redis_export_groups - copies the consumer groups of a stream that is too
 * large for DUMP, with the commands that Redis writes to its AOF.
 *
 * Limits  Commands cannot create a pending id whose entry was deleted. A
 *         consumer without pending entries is created by its next read.
 */
#ifndef FRONTEND_MIGRATION_REDIS_EXPORT_GROUPS_H
#define FRONTEND_MIGRATION_REDIS_EXPORT_GROUPS_H

#include "common/base/slice.h"
#include "common/base/status.h"

struct redis_export;

/* Copies the groups of the current large value to a key of the target. */
enum status redis_export_groups(struct redis_export *export, struct slice key,
    struct error *err) MUST_CHECK;

#endif
