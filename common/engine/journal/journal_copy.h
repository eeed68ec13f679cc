/*
 * journal_copy - copies a journal to another directory while it is written.
 *
 * The copy is a journal that journal_read() can read: the same segments, each
 * up to its last record, and the last segment up to the time of the call.
 * Copying needs no messages from the journal's writer and does not delay it.
 * Segments that the writer releases before they are copied are retained
 * (journal_kept.h).
 *
 * Durability  The data that a step has copied is on disk when it returns.
 * Failure     A failed step may be retried. It resumes where the last
 *             successful step ended.
 * Ownership   The target directory is used for nothing else.
 * Threads     One at a time.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_COPY_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_COPY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/os/path.h"

struct file_system;
struct journal_copy;

/* The folder to which a journal was copied last; empty: to none. */
void journal_copy_target(
    struct file_system *fs, const char *journal, char out[PATH_BYTES_MAX]);

/*
 * Sets the target directory. Copying starts from the beginning or, if the
 * previous target has moved there, resumes where it stopped.
 */
enum status journal_copy_set_target(struct file_system *fs, const char *journal,
    const char *target, bool has_moved, struct error *err) MUST_CHECK;

/* Both folders exist. The strings are copied. */
struct journal_copy *journal_copy_create(
    struct file_system *fs, const char *journal, const char *target);

struct journal_copied {
	uint64_t bytes; /* by this step */
	bool has_more; /* another segment can be copied at once */
	/*
	 * Segments before this one were removed without being copied; 0 if
	 * none. In that case the step has copied nothing, so that the caller
	 * can record the gap before copying continues past it.
	 */
	uint64_t missing_before;
};

/* Copies what there is of one segment. */
enum status journal_copy_step(struct journal_copy *copy,
    struct journal_copied *out, struct error *err) MUST_CHECK;

/* Whether the segment that was copied last is whole now; asks little. */
bool journal_copy_is_due(const struct journal_copy *copy);

/* NULL is allowed. */
void journal_copy_close(struct journal_copy *copy);

/* Identifies a record, even after recovery has encoded its segment again. */
struct journal_mark {
	uint64_t sequence; /* the record's last */
	uint32_t checksum; /* of its payload */
};

#endif
