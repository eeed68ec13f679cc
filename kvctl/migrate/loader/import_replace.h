/* import_replace - deletes the keys that an import replaces. */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_REPLACE_H
#define KVCTL_MIGRATE_LOADER_IMPORT_REPLACE_H

#include "kvctl/cli/kvctl.h"

struct import_mark;
struct target_set;

struct import_replacement {
	int database; /* the only one that is replaced; -1: all */
	unsigned last_database; /* the highest that the file writes to */
	/* The file has all of a store, with its libraries and indexes. */
	bool is_whole_store;
};

/* Returns INVALID if the user may not expect what would be deleted. */
enum status import_replace_check(const struct kvctl *kvctl,
    const struct import_replacement *replacement, struct error *err) MUST_CHECK;

/*
 * Deletes the keys of the range and the databases. For a whole store it also
 * deletes libraries and indexes, unless --skip keeps the file's out.
 */
enum status
import_replace_run(const struct kvctl *kvctl, struct target_set *set,
    const struct import_replacement *replacement, struct error *err) MUST_CHECK;

/*
 * Deletes the keys for a live import or an AOF, and writes its mark. The node's
 * indexes stay unless `drops_indexes`.
 */
enum status
import_replace_restart(struct target_set *set, const struct import_mark *mark,
    bool drops_indexes, struct error *err) MUST_CHECK;

#endif
