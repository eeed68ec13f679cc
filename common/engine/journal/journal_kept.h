/*
 * journal_kept - retains segments that were released before they were copied.
 *
 * The copier of a journal (journal_copy.h) records the last segment that it has
 * copied in the file "copied" in the journal's directory. A segment that is
 * released before it is copied is renamed to "<number>.kept", and the copier
 * must remove it.
 *
 * Inside common/engine/journal only.
 *
 * Failure  Never stops a journal: a segment that cannot be kept is released.
 * Limits   kept_bytes_max in the journal's options; the oldest go first.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_KEPT_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_KEPT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/journal/journal_options.h"

/*
 * Returns the last segment that the copier is done with; UINT64_MAX if there is
 * no copier.
 */
uint64_t journal_copied(const struct journal_options *options);

/* Keeps a segment. If it returns false, release the segment as usual. */
bool journal_keep(const struct journal_options *options, uint64_t number);

struct journal_copied_note {
	uint64_t number;
	char target[PATH_BYTES_MAX]; /* the folder with the copies */
};

/* Reads the copier's note; `out` is zeroed if there is none yet. */
void journal_copied_read(struct file_system *fs, const char *directory,
    struct journal_copied_note *out);
enum status journal_copied_write(struct file_system *fs, const char *directory,
    const struct journal_copied_note *note, struct error *err) MUST_CHECK;

#endif
