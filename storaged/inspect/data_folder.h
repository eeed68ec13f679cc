/*
 * data_folder - a data directory that no server has open: its lock, its
 * identity, where things are in it.
 *
 * Opening changes nothing. The lock keeps servers out for as long as it is
 * open; where there is no lock file (a fresh checkpoint) none has run.
 *
 * Failure    STATUS_NOT_FOUND: no folder, or no store's; STATUS_BUSY: a server
 *            has it; STATUS_VERSION: of a newer format. A damaged identity is
 *            no failure: see `identity`.
 * Ownership  The struct is the caller's to close.
 */
#ifndef STORAGED_INSPECT_DATA_FOLDER_H
#define STORAGED_INSPECT_DATA_FOLDER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/number_list.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/journal/journal.h"
#include "common/os/path.h"
#include "common/store/store_identity.h"
#include "storaged/manifest/shard_files.h"

struct file;
struct journal_segment_header;
struct table_reader;
struct table_summary;

struct offline_log_request {
	/* The last entry that the tables hold completely. */
	uint64_t applied_index;
	uint64_t applied_term;
	/* Called for each later entry; `bundle` is empty if it has none. */
	enum status (*on_entry)(void *context, uint64_t term,
	    struct slice bundle, struct error *err);
	void *context;
};

/*
 * The replicated log of a cluster node, which another module decodes. If the
 * log is damaged, read() fails after the entries before the damage.
 */
struct offline_log {
	enum status (*read)(void *context,
	    const struct offline_log_request *request, struct error *err);
	void *context;
};

struct data_folder {
	char path[PATH_BYTES_MAX];
	char shard_directory[PATH_BYTES_MAX];
	char tables_directory[PATH_BYTES_MAX];
	char journal_directory[PATH_BYTES_MAX];
	/*
	 * OK, or what is wrong with the file "store"; then store_id is what
	 * the other files say.
	 */
	struct error identity;
	uint8_t store_id[STORE_ID_BYTES];
	struct file *lock; /* NULL: there is no lock file */
	/* For asking which files are missing, and reading the journal. */
	struct shard_files_options files;
	struct journal_options journal;
	const struct offline_log *log; /* set by the caller, or NULL */
	/* The first sequences of the batches that replay.h skips; sorted. */
	struct number_list skipped;
};

enum status data_folder_open(
    const char *path, struct data_folder **out, struct error *err) MUST_CHECK;

/*
 * Returns true if `found` is not damage, but keeps this program from judging
 * the data: a format that only other releases read, or a lack of space, memory
 * or descriptors. `err` then says so.
 */
bool data_folder_is_obstacle(const struct error *found, struct error *err);

/* NULL is allowed. */
void data_folder_close(struct data_folder *folder);

/*
 * Opens table `number` and reads all of it to see that it is sound. `known` is
 * what the manifest says of it, or NULL.
 */
enum status data_folder_open_table(const struct data_folder *folder,
    uint64_t number, const struct table_summary *known,
    struct table_reader **out, struct error *err) MUST_CHECK;

/* How far a journal was read. */
struct records_read {
	uint64_t last_sequence;
	uint64_t bytes;
	uint32_t features; /* of the store and its batches */
};

/* Checks what journal_read() gives, and adds it to a struct records_read. */
enum status data_folder_on_record(void *context, uint64_t first_sequence,
    uint64_t count, struct slice payload, struct error *err) MUST_CHECK;

/* What the header of a segment of the journal says; false if it is damaged. */
bool
data_folder_read_segment(const char *path, struct journal_segment_header *out);

/* The path without that of the data directory, for people to read. */
const char *
data_folder_short(const struct data_folder *folder, const char *path);

#endif
