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

#include "kvctl/migrate/formats/import_csv.h"
#include "kvctl/migrate/formats/import_reader.h"
#include "kvctl/cli/kvctl.h"

struct import_contents;
struct import_replacement;
struct import_scope;
struct progress;
struct selected_shard;
struct target_set;

/* Omitted options are zero. */
struct import_options {
	/* The node, --timeout, and which keys and database its options name. */
	const struct kvctl *kvctl;
	/* Opened if needed. A trial without targets needs no node. */
	struct target_set *targets;
	const char *path; /* "-" is standard input */
	struct import_input *input; /* that file; NULL: it is not open yet */
	enum import_form form;
	const char *encoding; /* of a text file without a byte-order mark */
	struct import_csv_options csv;
	uint64_t errors_max; /* wrong entries that do not stop the import */
	bool is_dry_run; /* nothing is written */
	bool is_first_pass; /* a dry run, before the one that writes */
	bool only_absent;
	bool is_base; /* commands may follow it, as in an AOF */
	bool goes_on; /* where the last run on this file was ended */
	/* The file's errors were already reported; only count them. */
	bool is_known;
	/* What --replace deletes first, unless the run resumes. May be NULL. */
	const struct import_replacement *replacement;

	/* Selects a source database and slots. NULL: all. */
	const struct import_scope *scope;
	/* Selects the keys that this shard serves, after --db. NULL: all. */
	const struct selected_shard *shard;
	bool has_only_keys; /* another source has libraries and indexes */

	/* The source still expires the keys (../migration/deadline.h). */
	bool holds_deadlines;

	void *context;
	/* Receives an RDB file's summary; version 0 if not RDB. May be NULL. */
	struct import_contents *contents;
	/* Now and then. NULL: it is shown in the terminal's current line. */
	void (*on_progress)(void *context, const struct progress *progress);
};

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
	bool has_whole_store; /* the file is known to */
	bool is_read; /* as far as the file allows, and all has its answer */
	bool is_whole; /* and that was up to its end */
	bool is_refused; /* it is not, but for another reason than damage */
	bool can_resume; /* it is not, but `goes_on` does the rest */
};

/* Returns false with a key range, and with --skip FUNCTION. */
bool import_takes_libraries(const struct kvctl *kvctl);

/* Returns true with --check or --dry-run. */
bool import_is_check(const struct kvctl *kvctl);

/* Returns the options for a reader, except for those of RDB files. */
struct import_reader_options
import_reading(const struct import_options *options);

/* Returns the file's name for a message. */
const char *import_shown_path(const struct import_options *options);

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
