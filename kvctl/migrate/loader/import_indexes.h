/* import_indexes - creates the search indexes of a file on the node. */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_INDEXES_H
#define KVCTL_MIGRATE_LOADER_IMPORT_INDEXES_H

#include "kvctl/migrate/loader/import_run.h"
#include "common/protocols/search/index_list.h"

/*
 * Counts the indexes, and reports each that is left out. `database` is the one
 * that the file's keys were in, for --db; -1 if there were none. Fails only if
 * the node is unreachable.
 */
enum status import_indexes_write(const struct import_options *options,
    const struct index_list *indexes, int database,
    struct import_counts *counts, struct error *err) MUST_CHECK;

/* Returns INVALID if the import must not succeed, for a missing index. */
enum status import_indexes_check(
    const struct import_counts *counts, struct error *err) MUST_CHECK;

#endif
