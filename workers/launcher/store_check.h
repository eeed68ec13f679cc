/*
 * store_check - finds out whether a store is a copy, and whether it is intact.
 */
#ifndef WORKERS_LAUNCHER_STORE_CHECK_H
#define WORKERS_LAUNCHER_STORE_CHECK_H

#include "workers/launcher/store_record.h"

/* Returns true only if the file system proves it. */
bool store_check_is_copy(const char *store, const struct store_record *record);

/*
 * Opens and closes the store. Returns STATUS_CORRUPT if the server refuses it
 * as damaged, or if a copy lacks writes that its last save had. Other failures
 * are those of private_node.h.
 */
enum status
store_check_open(const char *store, bool is_copy, struct error *err) MUST_CHECK;

#endif
