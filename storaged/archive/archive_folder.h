/*
 * archive_folder - maintains an archive: finds what it still lacks, and prunes
 * data that is not needed any more.
 */
#ifndef STORAGED_ARCHIVE_ARCHIVE_FOLDER_H
#define STORAGED_ARCHIVE_ARCHIVE_FOLDER_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

struct archive_backup;
struct archive_timeline;

/* The name of an archive inside a directory of backups. */
#define ARCHIVE_NAME "archive"

/*
 * Copies what the journal in a data directory has and its archive does not: the
 * last seconds of a node that did not stop in order. BUSY: it runs. CONFLICT:
 * another node writes to its timeline since.
 */
enum status
archive_complete(const char *data_directory, struct error *err) MUST_CHECK;

/*
 * Removes the records from before the oldest backup of a store, which was made
 * at `time_ms`, in whole segments, and sets *count to their number. Segments of
 * other stores, and those still being written, are kept.
 */
enum status
archive_prune(const char *archive, const struct archive_backup *oldest,
    uint64_t time_ms, size_t *count, struct error *err) MUST_CHECK;

/* The same for one timeline and its oldest backup. Adds to *count. */
enum status archive_prune_timeline(const struct archive_timeline *timeline,
    const struct archive_backup *oldest, uint64_t time_ms, size_t *count,
    struct error *err) MUST_CHECK;

#endif
