/*
 * first_import - creates the store from a file that Redis has left.
 *
 * Durability  The import fills a temporary store, which gets its final name
 *             when it is complete and synced. So an interrupted import changes
 *             nothing, and the next start repeats it. Redis's files are only
 *             read, and an existing store is renamed, not deleted.
 * Failure     STATUS_CORRUPT: the file cannot be imported without a loss.
 *             STATUS_CONFLICT: its data differs from that of `expected_rdb`.
 *             STATUS_UNAVAILABLE: the import broke off, and may be repeated.
 *             STATUS_SHUTDOWN: SIGTERM or SIGINT has arrived.
 */
#ifndef WORKERS_LAUNCHER_FIRST_IMPORT_H
#define WORKERS_LAUNCHER_FIRST_IMPORT_H

#include "workers/launcher/store_record.h"

struct first_import {
	const char *path;
	bool is_aof;
	const char *expected_rdb; /* must have the same data; or NULL */
	const char *store;
	struct store_record *record; /* for the new store */
};

/* Removes what an interrupted import has left. */
enum status first_import_clean_up(struct error *err) MUST_CHECK;

enum status first_import_run(
    const struct first_import *import, struct error *err) MUST_CHECK;

#endif
