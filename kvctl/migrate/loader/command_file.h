/*
 * command_file - imports a file of Redis commands by running them on the node,
 * in order, so that they mean what they mean to `redis-cli --pipe`.
 *
 * Unlike that tool, it runs no command in a database whose SELECT has failed,
 * and a blocking command does not wait.
 */
#ifndef KVCTL_MIGRATE_LOADER_COMMAND_FILE_H
#define KVCTL_MIGRATE_LOADER_COMMAND_FILE_H

#include "kvctl/migrate/loader/import_run.h"

/*
 * Like import_run(), and counts commands. `survey` has the counts of a first
 * pass over the file; without one, the run cannot be resumed.
 */
enum exit_code command_file_run(const struct import_options *options,
    const struct import_counts *survey, struct import_counts *out);

#endif
