/*
 * spool - a directory with the data of a source that is not applied yet: the
 * snapshot ("copy") of a full resync, and the replication stream after it.
 *
 * A position is a replication offset. The stream is stored in segments of
 * SPOOL_SEGMENT_BYTES. Each piece has its time of arrival and a checksum, so a
 * piece that a crash has truncated is detected.
 *
 * Durability  The copy and each full file are synced. The source resends later
 *             data that a power failure loses.
 * Threads     One receives, another one applies; the functions say which. A
 *             mutex guards the extent and the names in the folder.
 */
#ifndef KVCTL_MIGRATE_SPOOL_SPOOL_H
#define KVCTL_MIGRATE_SPOOL_SPOOL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/os/path.h"

#define REPLICATION_ID_BYTES 40
#define SPOOL_SEGMENT_BYTES (64u << 20)

struct file;
struct file_system;
struct spool;

/* Which copy of the source: its replication then, and where it was. */
struct copy_name {
	char id[REPLICATION_ID_BYTES + 1]; /* "": none */
	uint64_t offset;
};

bool copy_name_equal(const struct copy_name *a, const struct copy_name *b);

struct spool_extent {
	struct copy_name copy; /* with which the stream began */
	bool has_copy; /* it is here, and whole */
	/* The stream that is here, and the replication's id by now. */
	char id[REPLICATION_ID_BYTES + 1]; /* "": there is none */
	uint64_t begin;
	uint64_t end;
};

/*
 * Opens the folder, which is made if it is not there. BUSY: another process has
 * it open. INVALID: it has files of others, which the spool would delete.
 */
enum status spool_open(struct file_system *fs, const char *folder,
    struct spool **out, struct error *err) MUST_CHECK;

/* NULL is allowed. */
void spool_close(struct spool *spool);

struct spool_extent spool_look(struct spool *spool);

/* Closes it, and removes the folder with all that is in it. */
enum status spool_remove(struct spool *spool, struct error *err) MUST_CHECK;

/* -- For the receiver, or for any thread before it starts -- */

/* Drops everything: the next link begins with a copy. */
enum status spool_clear(struct spool *spool, struct error *err) MUST_CHECK;

/* Drops everything, and begins the snapshot of a full resync. */
enum status spool_begin_copy(struct spool *spool, const struct copy_name *copy,
    struct error *err) MUST_CHECK;
enum status spool_append_copy(
    struct spool *spool, struct slice bytes, struct error *err) MUST_CHECK;
enum status
spool_finish_copy(struct spool *spool, struct error *err) MUST_CHECK;

/* Drops everything. The stream of an applied snapshot resumes at `offset`. */
enum status spool_resume(struct spool *spool, const struct copy_name *copy,
    const char *id, uint64_t offset, struct error *err) MUST_CHECK;

/* Records the source's new replication id. */
enum status
spool_rename(struct spool *spool, const char *id, struct error *err) MUST_CHECK;

/* Appends to the stream what came at that time. */
enum status spool_append(struct spool *spool, uint64_t time_ms,
    struct slice bytes, struct error *err) MUST_CHECK;

/* -- For the applier -- */

/*
 * Waits up to `timeout_ms` until the snapshot's stream extends past `position`,
 * or a full resync has begun. May return early.
 */
void spool_await(struct spool *spool, const struct copy_name *copy,
    uint64_t position, uint64_t timeout_ms);

/*
 * Builds the path of a copy, which exists while has_copy is set. The path is
 * unique, so notes stored with it cannot be mistaken for another copy's.
 */
void spool_copy_path(const struct spool *spool, const struct copy_name *copy,
    char out[PATH_BYTES_MAX]);

/* It was applied, and goes. */
enum status spool_drop_copy(struct spool *spool, const struct copy_name *copy,
    struct error *err) MUST_CHECK;

/*
 * Removes the segments that end before `position`. This function and the next
 * return CONFLICT if a full resync has begun.
 */
enum status spool_drop_until(struct spool *spool, const struct copy_name *copy,
    uint64_t position, struct error *err) MUST_CHECK;

/* Opens the file that has what follows `position`; it begins at *begin. */
enum status spool_open_segment(struct spool *spool,
    const struct copy_name *copy, uint64_t position, struct file **out,
    uint64_t *begin, struct error *err) MUST_CHECK;

#endif
