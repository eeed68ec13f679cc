/* import_options - what the import of a file or a snapshot is asked to do. */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_OPTIONS_H
#define KVCTL_MIGRATE_LOADER_IMPORT_OPTIONS_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/formats/import_reader.h"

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
	bool replaces_indexes; /* those with another definition */

	/* The source still expires the keys (../migration/deadline.h). */
	bool holds_deadlines;

	void *context;
	/* Receives an RDB file's summary; version 0 if not RDB. May be NULL. */
	struct import_contents *contents;
	/* Now and then. NULL: it is shown in the terminal's current line. */
	void (*on_progress)(void *context, const struct progress *progress);
};

/* Returns false with a key range, and with --skip FUNCTION. */
bool import_takes_libraries(const struct kvctl *kvctl);

/* Returns false with a key range, and with --skip MODULE. */
bool import_takes_indexes(const struct kvctl *kvctl);

/* Returns the options for a reader, except for those of RDB files. */
struct import_reader_options
import_reading(const struct import_options *options);

/* Returns the file's name for a message. */
const char *import_shown_path(const struct import_options *options);

#endif
