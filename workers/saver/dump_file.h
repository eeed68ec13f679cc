/*
 * dump_file - replaces the RDB file atomically, without filling the store's
 * disk.
 *
 * The bytes go to PATH.saving, which is renamed when it is on disk.
 *
 * Failure  The previous file stays as it is. STATUS_SHUTDOWN: `stop` was set.
 * Threads  A struct dump_file belongs to one thread at a time.
 */
#ifndef WORKERS_SAVER_DUMP_FILE_H
#define WORKERS_SAVER_DUMP_FILE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct save_state;
struct usage_page;

struct dump_file {
	/* Set by the owner, and borrowed: */
	const char *path;
	const char *data_directory;
	const char *store_id;
	const struct usage_page *usage;
	const atomic_bool *stop;
	/* Set by the owner for each file: */
	uint64_t created_s; /* its field ctime */
	bool is_for_valkey;

	struct file *file; /* NULL: not open */
	bool shares_disk; /* with the store */
	uint64_t size_bytes;
	uint64_t synced_bytes;
};

/* Starts an empty temporary file. */
enum status
dump_file_begin(struct dump_file *dump, struct error *err) MUST_CHECK;

enum status dump_file_check_stop(
    const struct dump_file *dump, struct error *err) MUST_CHECK;

enum status dump_file_append(
    struct dump_file *dump, struct slice bytes, struct error *err) MUST_CHECK;

/*
 * Makes the file durable under its name. Waits until its modification time is
 * not in the second of the previous file, because jobs wait for LASTSAVE to
 * change. `state` describes the last save.
 */
enum status dump_file_commit(struct dump_file *dump,
    const struct save_state *state, struct error *err) MUST_CHECK;

/* Removes the temporary file, also one that a crash has left. */
void dump_file_discard(struct dump_file *dump);

#endif
