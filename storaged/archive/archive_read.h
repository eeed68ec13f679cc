/*
 * archive_read - reads the batches of a timeline, in the form of a store's
 * journal.
 *
 * A timeline holds a store's journal, or the replicated log that the store
 * applies. A log entry is converted as applying it would (commit/entry.c): to
 * its batches, plus a tick for the entry's own sequence. Entries that were
 * overwritten by others are skipped.
 *
 * Failure    STATUS_CORRUPT if data is missing or corrupt. The batches before
 *            that point have been delivered.
 * Ownership  Everything is borrowed.
 */
#ifndef STORAGED_ARCHIVE_ARCHIVE_READ_H
#define STORAGED_ARCHIVE_ARCHIVE_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/batch.h"

struct recovery_point;

struct archive_entry {
	uint64_t index;
	uint64_t term;
	struct slice bundle; /* empty: no commands */
};

/* Decodes a record of the replicated log. */
typedef enum status archive_decode_entry(
    struct slice record, struct archive_entry *out, struct error *err);

struct archive_source {
	const char *timeline;
	const uint8_t *store_id; /* 16 bytes */
	/* Records after this point are read; NULL: all records. */
	const struct recovery_point *after;
	archive_decode_entry *decode_entry;
};

/* Another status than OK ends the reading, and is returned. */
typedef enum status archive_on_batch(void *context, uint64_t first_sequence,
    const struct batch *batch, struct error *err);

enum status archive_read(const struct archive_source *source,
    archive_on_batch *on_batch, void *context, struct error *err) MUST_CHECK;

#endif
