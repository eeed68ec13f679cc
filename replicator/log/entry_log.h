/*
 * entry_log - the replicated log of one server, with its vote and snapshot,
 * on disk.
 *
 * What replicator/core asks of its host where storing is meant; each function
 * here does what the one of its name in struct core_host says. Entries are
 * records of a journal (common/engine/journal), which a thread writes and
 * syncs; the newest are in memory too, and older ones are read back. The bytes
 * are specified in replicator/FORMAT.md.
 *
 * Durability  Votes, entries, snapshots and installs are on disk when
 *             entry_log_next() has told so: votes in the order in which they
 *             were given, and so the others; but where entries wait for space,
 *             a snapshot of older ones is told before them. No entry is there
 *             before a vote that was given before it. What entry_log_open()
 *             has found is durable.
 * Failure     After a failed write or sync every later call returns that
 *             first error: the process ends. Opening anew finds out what is
 *             on disk; damage to what was durable is STATUS_CORRUPT, with
 *             file and offset. A full disk is no failure: entries wait until
 *             there is room for them.
 * Ownership   The log owns the files in its folder. What it is given is
 *             copied. What it lends is borrowed until the next call that is
 *             not entry_log_entry().
 * Threads     One; others inside. `on_done` comes from one of those.
 * Limits      See log_entry.h and snapshot_file.h. In memory 16 bytes an
 *             entry, and `held_bytes_max` of entries besides those that wait
 *             for the disk: entry_log_waiting_bytes() is the caller's to
 *             bound.
 */
#ifndef REPLICATOR_LOG_ENTRY_LOG_H
#define REPLICATOR_LOG_ENTRY_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/journal/journal.h"
#include "common/os/file_system.h"
#include "replicator/log/log_entry.h"
#include "replicator/log/snapshot.h"
#include "replicator/log/vote_file.h"

#define ENTRY_LOG_OWNER_BYTES 16
#define ENTRY_LOG_JOURNAL_FOLDER "journal" /* the only one in its folder */

struct entry_log;

struct entry_log_options {
	struct file_system *fs;
	const char *directory; /* exists, durably */
	const uint8_t *owner; /* ENTRY_LOG_OWNER_BYTES: whose files they are */
	unsigned shard;
	uint64_t segment_bytes; /* of the journal */
	unsigned spares_max; /* segments kept to be used again */
	uint64_t kept_bytes_max; /* as journal.h has it */
	size_t held_bytes_max; /* of the newest entries, in memory */
	/* Something is there for entry_log_next(). Any thread; may be NULL. */
	void (*on_done)(void *context);
	void *context;
};

/* What has become durable. */
enum entry_log_event {
	ENTRY_LOG_NOTHING, /* that was not told before */
	ENTRY_LOG_VOTED, /* the next entry_log_save_vote() */
	ENTRY_LOG_APPENDED, /* the next entry_log_append() */
	ENTRY_LOG_SAVED, /* the next entry_log_save_snapshot() */
	ENTRY_LOG_INSTALLED, /* the next entry_log_install() */
};

/* Whether there is a log in a folder, whole or not. */
bool entry_log_exists(const char *directory);

/*
 * Opens the log in its folder, or begins one in an empty folder: term 0, no
 * entries. The strings of the options are borrowed until it is closed.
 */
enum status entry_log_open(const struct entry_log_options *options,
    struct entry_log **out, struct error *err) MUST_CHECK;

/* What does not yet count as durable may be lost. NULL is allowed. */
void entry_log_close(struct entry_log *log);

/* Changes the option `held_bytes_max`, from the next write on. */
void entry_log_set_held_bytes(struct entry_log *log, size_t bytes_max);

/* The vote, and the snapshot as of opening; its content is borrowed. */
struct vote entry_log_vote(const struct entry_log *log);
const struct snapshot *entry_log_snapshot(const struct entry_log *log);

/* Of the entries, durable or not; last is first - 1 where there are none. */
uint64_t entry_log_first_index(const struct entry_log *log);
uint64_t entry_log_last_index(const struct entry_log *log);

/*
 * About how many bytes of the journal the entries behind `index` take up; 0
 * where there are none.
 */
uint64_t entry_log_bytes_behind(const struct entry_log *log, uint64_t index);

/*
 * The first of the newest entries, which take up about `bytes` of the journal:
 * a segment more, rather than less.
 */
uint64_t entry_log_tail(const struct entry_log *log, uint64_t bytes);

/*
 * The first entry, at `index` (at most last + 1) or before it, that may as
 * well be the first of the log: the journal is given up by whole segments.
 */
uint64_t entry_log_boundary(const struct entry_log *log, uint64_t index);

/* Has term and vote saved. */
enum status entry_log_save_vote(struct entry_log *log, uint64_t term,
    uint64_t voted_for, struct error *err) MUST_CHECK;

/* Cuts the log in front of `index`, then appends at least one entry. */
enum status entry_log_append(struct entry_log *log, uint64_t index,
    const struct log_entry *entries, size_t count,
    struct error *err) MUST_CHECK;

/* The entry at `index`, which the log has. */
enum status entry_log_entry(struct entry_log *log, uint64_t index,
    struct log_entry *out, struct error *err) MUST_CHECK;

/*
 * What was lent is not borrowed any more; to be called now and then by who
 * reads much of what is not in memory and changes nothing.
 */
void entry_log_give_back(struct entry_log *log);

/*
 * Saves a snapshot at an index that the log reaches and that is never cut
 * off. Once it is durable, entries before `first_index` may be given up; that
 * is at most snapshot->index + 1, and not before the one of the last snapshot.
 */
enum status
entry_log_save_snapshot(struct entry_log *log, const struct snapshot *snapshot,
    uint64_t first_index, struct error *err) MUST_CHECK;

/*
 * Gives up the entries before `first_index`, as far as a durable snapshot
 * allows it.
 */
enum status entry_log_release(
    struct entry_log *log, uint64_t first_index, struct error *err) MUST_CHECK;

/* Drops the whole log and begins behind the snapshot. */
enum status entry_log_install(struct entry_log *log,
    const struct snapshot *snapshot, struct error *err) MUST_CHECK;

/* What has become durable next; call until it is ENTRY_LOG_NOTHING. */
enum status entry_log_next(struct entry_log *log, enum entry_log_event *out,
    struct error *err) MUST_CHECK;

/* Waits until all that was given is durable, or has failed. */
void entry_log_wait(struct entry_log *log);

/*
 * Which of the things that were given is the next to be done; 0: all are. One
 * that stays the same is a disk that does not answer.
 */
uint64_t entry_log_pending(const struct entry_log *log);

/* While paused, entries wait as they do on a full disk. */
void entry_log_pause(struct entry_log *log, bool is_paused);

/* Whether entries wait for space on the disk. */
bool entry_log_is_full(const struct entry_log *log);

/* Of entries that are not durable yet. */
size_t entry_log_waiting_bytes(const struct entry_log *log);

#endif
