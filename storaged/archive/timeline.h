/*
 * timeline - a directory in a node's archive that holds the copy of one
 * journal.
 *
 * An archive holds timelines, each named after its start time, like a backup. A
 * journal continues in its own timeline, which has no other writer. A journal
 * that starts over, such as that of a restored store, begins a new timeline,
 * because it does not continue the previous one. So does a journal whose
 * timeline was moved or removed, or has another writer, such as a clone of the
 * machine.
 *
 * Ownership  Strings in the options are borrowed.
 * Threads    One at a time.
 */
#ifndef STORAGED_ARCHIVE_TIMELINE_H
#define STORAGED_ARCHIVE_TIMELINE_H

#include <stdint.h>
#include <sys/types.h>

#include "common/base/status.h"
#include "common/os/path.h"
#include "storaged/archive/timeline_writer.h"

struct clock;

/* The maximum length of an archive's path. */
#define ARCHIVE_PATH_BYTES_MAX (PATH_BYTES_MAX - 100)

struct timeline_options {
	struct file_system *fs;
	const struct clock *clock;
	const char *archive;
	const char *data_directory;
	const char *journal; /* in it */
	/* Any other writer calls timeline_keep() within this time. */
	uint64_t patience_ms;
	/* How the node is called, and whose journal it is. */
	const char *node;
	uint8_t store_id[STORE_ID_BYTES];
};

struct timeline {
	struct timeline_options options;
	char path[PATH_BYTES_MAX]; /* once it is open */
	/*
	 * Why the last timeline_open() began a new timeline. NULL if it
	 * continued the old one, so that earlier backups can be rolled forward
	 * in it.
	 */
	const char *reason;
	char former[PATH_BYTES_MAX]; /* where it was copied before; or empty */
	/* As it was left. */
	struct timeline_writer writer;
	dev_t device;
	ino_t inode;
	uint64_t synced_s; /* by timeline_mark_archived(); 0: not yet */
	/* The round of a timeline that may have another writer. */
	uint64_t watched_round;
	uint64_t watched_since_ms; /* 0: not watched */
};

/*
 * Finds the directory to copy the journal to, and creates it and the archive if
 * necessary. NOT_FOUND: the disk of the previous timeline is gone. BUSY: it is
 * not known yet whether the timeline has another writer.
 */
enum status
timeline_open(struct timeline *timeline, struct error *err) MUST_CHECK;

/*
 * Call before each write to an open timeline. CONFLICT: the timeline is gone or
 * has another writer; reopen it.
 */
enum status
timeline_keep(struct timeline *timeline, struct error *err) MUST_CHECK;

/*
 * Records in the open timeline that it has every write up to `time_s`. The data
 * directory first gets a durable record of about that time, so that it is not
 * taken for an older copy after a crash or a loss of power.
 */
enum status timeline_mark_archived(
    struct timeline *timeline, uint64_t time_s, struct error *err) MUST_CHECK;

/*
 * Returns CONFLICT if another node has written to the timeline since the
 * journal was last copied there.
 */
enum status timeline_check(const char *data_directory, const char *journal,
    const char *path, struct error *err) MUST_CHECK;

#endif
