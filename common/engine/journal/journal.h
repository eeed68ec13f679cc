/*
 * journal - an append-only log of records in segments, and its recovery.
 *
 * A record is a run of bytes that covers a range of sequences; each begins
 * where the one before ended. Records are kept until the caller says that
 * what they hold is stored elsewhere. Segments are files of one size, written
 * ahead with zeroes and used again (a sync then costs a third less), or, where
 * commits are not synced, mapped: a commit then costs 0.06 us instead of the
 * 0.7 to 1.1 us of a call. The bytes are specified in storaged/FORMAT.md,
 * "Journal".
 *
 * Durability  A record survives a crash once a journal_commit() with `sync`
 *             has returned STATUS_OK after it was appended. Without `sync` it
 *             survives the death of the process, not of the machine. What
 *             journal_open() has read is durable when it returns.
 * Failure     After a failed write or sync nothing is known of that segment:
 *             every later call returns that first error again and touches no
 *             file. The next opening rewrites the readable records.
 *             Only that there is no space for another segment is no such
 *             failure: journal_append() says NO_SPACE, and nothing changed.
 * Ownership   The journal owns the files "*.log", "*.next", "*.spare", "*.new"
 *             and "*.synced" in its folder; "*.kept" belong to who copies
 *             them. Payloads are borrowed for the call.
 * Threads     A journal belongs to one thread at a time. Spares are prepared
 *             and closed on any thread. `helped` adds threads inside
 *             (journal_work.h).
 * Limits      A payload has 1 to JOURNAL_PAYLOAD_BYTES_MAX bytes; one that no
 *             segment holds gets a larger segment of its own.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/journal/journal_options.h"
#include "common/os/path.h"

struct journal;
struct journal_spare;

/*
 * Reads the journal, or begins one in an empty folder, gives each record
 * whose last sequence is above `after_sequence` to `on_record`, in order, and
 * returns a journal that continues behind the last one; its tail is synced.
 * Only a new journal needs free space. Damage in what is not above
 * `after_sequence` is ignored.
 * STATUS_CORRUPT, with file and offset, when a record above it is missing
 * that was once durable; STATUS_VERSION for a newer format.
 */
enum status journal_open(const struct journal_options *options,
    uint64_t after_sequence, journal_on_record *on_record, void *context,
    struct journal_recovery *recovery, struct journal **out,
    struct error *err) MUST_CHECK;

/*
 * Reads as journal_open() does, and changes nothing: for who looks at a
 * journal that nobody has open. The options' segment_bytes do not matter. On
 * STATUS_CORRUPT the records before the damage have been given to on_record.
 */
enum status journal_read(const struct journal_options *options,
    uint64_t after_sequence, journal_on_record *on_record, void *context,
    struct journal_recovery *recovery, struct error *err) MUST_CHECK;

/*
 * Whether all segments from the one with `after_sequence` + 1 on are there,
 * by names and headers alone: `missing` is the path of the first that is not,
 * or empty. Changes nothing. *segment_count is how many files there are.
 */
enum status journal_check(const struct journal_options *options,
    uint64_t after_sequence, size_t *segment_count,
    char missing[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/*
 * Records the journal's end in a file name, so that the next recovery refuses a
 * shortened journal, which would otherwise look like a torn write. Does nothing
 * if a record is not synced, or the file cannot be created.
 */
void journal_note_stop(const struct journal *journal);

/* Closes without syncing. NULL is allowed. */
void journal_close(struct journal *journal);

/*
 * Gathers a record of `count` > 0 sequences; first_sequence is
 * journal_last_sequence() + 1. Writes only if a segment is full, or the payload
 * is large. NO_SPACE if there is no room for the next segment: the record is
 * then not appended, and the journal stays usable.
 */
enum status journal_append(struct journal *journal, uint64_t first_sequence,
    uint64_t count, struct slice payload, struct error *err) MUST_CHECK;

/*
 * Writes what was gathered, and starts its writeback, so that the caller can do
 * other work before it syncs. The journal must not be mapped. Fails like
 * journal_commit().
 */
enum status
journal_start_writeback(struct journal *journal, struct error *err) MUST_CHECK;

/*
 * Writes what was gathered, in one write; with `sync`, returns once
 * everything appended so far is on disk.
 */
enum status journal_commit(
    struct journal *journal, bool sync, struct error *err) MUST_CHECK;

/*
 * Gives up the segments whose records are all at or below `sequence`. The
 * caller has that point on disk, and passes it or a later one as
 * `after_sequence` from now on.
 */
enum status journal_release(
    struct journal *journal, uint64_t sequence, struct error *err) MUST_CHECK;

/*
 * Whether a spare segment should be prepared: without one the next change of
 * segment makes a file that was not written ahead.
 */
bool journal_wants_spare(const struct journal *journal);

/* Comes after each piece of a spare, and may wait: commits share the disk. */
struct journal_pace {
	void (*rest)(void *context);
	void *context;
};

/*
 * Makes a segment's file, written with zeroes and synced. Takes its time.
 * `pace` may be NULL.
 */
enum status journal_spare_prepare(const struct journal_options *options,
    const struct journal_pace *pace, struct journal_spare **out,
    struct error *err) MUST_CHECK;

/* The spare, of the same options, is taken. */
void journal_spare_give(struct journal *journal, struct journal_spare *spare);

/* Removes the files of all spares but `count`. */
void journal_spares_keep(struct journal *journal, size_t count);

/* Frees a spare that was not given. NULL is allowed. */
void journal_spare_close(struct journal_spare *spare);

/* Of the last record appended, or the point given to journal_open(). */
uint64_t journal_last_sequence(const struct journal *journal);

/* Of the last record appended since the journal was opened, which has one. */
struct journal_position journal_last_position(const struct journal *journal);

/* Of all segments that are not given up. */
unsigned journal_segment_count(const struct journal *journal);

#endif
