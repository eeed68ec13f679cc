/*
 * import_run - writes the contents of a foreign file to a node.
 *
 * FILE.position records the progress, so that an interrupted import can resume,
 * also after a signal. The last writes are then repeated, with the same result.
 * The import resumes on no other store, and with no other options.
 *
 * Invalid entries, and the reasons for waiting, are reported on stderr.
 */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_RUN_H
#define KVCTL_MIGRATE_LOADER_IMPORT_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "kvctl/migrate/loader/import_options.h"

struct import_counts {
	uint64_t written;
	uint64_t libraries; /* of functions, which `written` does not count */
	uint64_t indexes; /* likewise */
	uint64_t module_indexes; /* those of them that RediSearch has saved */
	uint64_t lost_indexes; /* for import_indexes_check() */
	uint64_t present; /* and left as they were */
	uint64_t expired; /* and left out */
	uint64_t foreign; /* of other shards, and left out */
	uint64_t wrong;
	uint64_t skipped; /* written by a run before */
	double seconds;
	unsigned last_database; /* the highest that gets an entry */
	bool has_unrepeatable; /* commands, such as INCR */
	bool has_whole_store; /* the file is known to */
	bool is_read; /* as far as the file allows, and all has its answer */
	bool is_whole; /* and that was up to its end */
	bool is_refused; /* it is not, but for another reason than damage */
	bool can_resume; /* it is not, but `goes_on` does the rest */
};

/* Returns true with --check or --dry-run. */
bool import_is_check(const struct kvctl *kvctl);

/* Prints a line to stderr, and escapes what a file or a server has put in. */
void import_print(const char *format, ...) PRINTF_LIKE(1, 2);

/*
 * Logs in to the node, and finds its shards. --check continues without a node,
 * after a note. With --shard, `kvctl` must address that shard.
 */
enum exit_code
import_open_targets(const struct kvctl *kvctl, struct target_set *set);

/* Warns of transactions that several shards have shared, if there are any. */
void import_report_split(uint64_t count);

/* Returns REFUSED if the import lacks something that --skip does not name. */
enum exit_code import_report_losses(
    const struct kvctl *kvctl, const struct import_contents *contents);

/* DONE if nothing was wrong; else why not, after it has said so. */
enum exit_code
import_run(const struct import_options *options, struct import_counts *out);

#endif
