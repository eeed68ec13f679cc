/*
 * first_log - the log with which a founder of a cluster begins.
 *
 * Every founder begins with the same log: term 1, and as its first entry the
 * configuration that the charter makes, in which all of them vote. It is
 * written before the charter is kept (replicator/bootstrap): so a server that
 * has a charter has a log, and one whose log is missing has lost its votes
 * and never begins another.
 *
 * Durability  first_log_write() returns when the log is on disk.
 * Threads     None but the log's, while it is written.
 */
#ifndef REPLICATOR_BOOTSTRAP_FIRST_LOG_H
#define REPLICATOR_BOOTSTRAP_FIRST_LOG_H

#include <stdint.h>

#include "common/base/status.h"
#include "common/os/file_system.h"
#include "common/os/path.h"
#include "replicator/bootstrap/replica_file.h"
#include "replicator/log/entry_log.h"

#define LOG_FOLDER "log"

/*
 * Writes the log of a server whose charter is not on disk yet. One that is
 * there is of a charter that was never kept, so nobody has heard of it: it is
 * removed.
 *
 * `index`: up to there the server's store has what was never in a log; 0: it
 * has nothing. The log begins behind it, so that whoever joins copies that.
 */
enum status first_log_write(struct file_system *fs, const char *directory,
    const struct replica *replica, uint64_t index,
    struct error *err) MUST_CHECK;

/* Where a log is, and whose: no other server's, and no other cluster's. */
struct log_position {
	char path[PATH_BYTES_MAX];
	uint8_t owner[ENTRY_LOG_OWNER_BYTES];
};

/* Fills in `place` for a server that has a charter. */
void first_log_locate(struct log_position *place, const char *directory,
    const struct replica *replica);

/*
 * Opens the log of a server that has a charter. CORRUPT where it is missing.
 * `place` is filled in, as are folder and owner in `options`, which borrow
 * from it as long as the log is open.
 */
enum status first_log_open(const struct replica *replica, const char *directory,
    struct log_position *place, struct entry_log_options *options,
    struct entry_log **out, struct error *err) MUST_CHECK;

/* Replaces all entries by a snapshot. Returns when that is on disk. */
enum status first_log_begin_after(struct entry_log *log,
    const struct snapshot *snapshot, struct error *err) MUST_CHECK;

/* Returns when what was appended last is on disk. */
enum status
first_log_settle(struct entry_log *log, struct error *err) MUST_CHECK;

#endif
