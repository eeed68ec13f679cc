/*
 * timeline - a folder with the copy of one journal, in the archive of a node.
 *
 * An archive holds timelines, each named by when it began, like a backup. A
 * journal goes on in its own, and nobody else writes there. One that is begun
 * anew, as that of a restored store, begins another: it has sequences that the
 * one before had, too. So does one whose timeline was moved or removed, or is
 * written by somebody else, as by the copy of a machine.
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

/* So long may the path of an archive be. */
#define ARCHIVE_PATH_BYTES_MAX (PATH_BYTES_MAX - 100)

struct timeline_options {
	struct file_system *fs;
	const struct clock *clock;
	const char *archive;
	const char *data_directory;
	const char *journal; /* in it */
	/* Within that time whoever else writes there calls timeline_keep(). */
	uint64_t patience_ms;
	/* How the node is called, and whose journal it is. */
	const char *node;
	uint8_t store_id[STORE_ID_BYTES];
};

struct timeline {
	struct timeline_options options;
	char path[PATH_BYTES_MAX]; /* once it is open */
	/*
	 * Why the last timeline_open() has begun this one; NULL: it goes on,
	 * and backups that were made before go on in it.
	 */
	const char *reason;
	char former[PATH_BYTES_MAX]; /* where it was copied before; or empty */
	/* As it was left. */
	struct timeline_writer writer;
	dev_t device;
	ino_t inode;
	uint64_t synced_s; /* by timeline_mark_archived(); 0: not yet */
	/* Of one that somebody else may write to. */
	uint64_t watched_round;
	uint64_t watched_since_ms; /* 0: not watched */
};

/*
 * Finds the folder to which the journal is to be copied; it is made if need be,
 * and so is the archive. NOT_FOUND: the disk of the one that it was copied to
 * is gone. BUSY: it is not known yet whether somebody else writes there.
 */
enum status
timeline_open(struct timeline *timeline, struct error *err) MUST_CHECK;

/*
 * To be called before each time that something is written to an open one.
 * CONFLICT: it is no longer there, or another's; open it anew.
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
 * CONFLICT: somebody else has written to the timeline since the journal was
 * last copied there.
 */
enum status timeline_check(const char *data_directory, const char *journal,
    const char *path, struct error *err) MUST_CHECK;

#endif
