/*
 * export_libraries - finds the function libraries that Redis cannot load.
 *
 * Valkey and kvstore offer Lua's table `redis` also as `server`. Redis does not
 * start if a library in its RDB file uses that name while it loads.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_LIBRARIES_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_LIBRARIES_H

#include <stdbool.h>

#include "common/base/slice.h"

/* Returns true if the code refers to the global `server`. Does not run it. */
bool export_library_needs_valkey(struct slice code);

#endif
