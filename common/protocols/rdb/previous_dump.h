/*
 * previous_dump - inspects the file that a save is about to replace, and keeps
 * it if it may have data that the store lacks.
 */
#ifndef COMMON_PROTOCOLS_RDB_PREVIOUS_DUMP_H
#define COMMON_PROTOCOLS_RDB_PREVIOUS_DUMP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

/*
 * Returns `fallback` if the file does not show which server it is for. Without
 * a file, reads the last one that was renamed.
 */
bool previous_dump_is_for_valkey(const char *path, bool fallback);

/*
 * Returns true if the file is an export of the store, or its last save, which
 * has the field ctime `created_s`.
 */
bool previous_dump_is_own(
    const char *path, const char *store_id, uint64_t created_s);

/* Durably gives any other file the name PATH.replaced-N. */
enum status previous_dump_keep(const char *path, const char *store_id,
    uint64_t created_s, struct error *err) MUST_CHECK;

#endif
