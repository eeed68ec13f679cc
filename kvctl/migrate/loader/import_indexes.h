/* import_indexes - creates the search indexes of a file on the node. */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_INDEXES_H
#define KVCTL_MIGRATE_LOADER_IMPORT_INDEXES_H

#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/indexes/index_changes.h"
#include "common/protocols/search/index_list.h"

struct import_indexes {
	struct index_list list;
	struct index_changes changes; /* of a file of commands */
};

/* Returns false with a key range, and with --skip MODULE. */
bool import_takes_indexes(const struct kvctl *kvctl);

/*
 * Counts the indexes, and reports each that is left out. `database` is the one
 * that the file's keys were in, for --db; -1 if there were none. Fails only if
 * the node is unreachable.
 */
enum status import_indexes_write(const struct import_options *options,
    const struct import_indexes *indexes, int database,
    struct import_counts *counts, struct error *err) MUST_CHECK;

/* Returns INVALID if the import must not succeed, for a missing index. */
enum status import_indexes_check(
    const struct import_counts *counts, struct error *err) MUST_CHECK;

#endif
