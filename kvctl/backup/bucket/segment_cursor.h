/*
 * segment_cursor - reads the records of a local timeline, which may be growing.
 *
 * Ownership  A cursor owns its file and list. It keeps the file open, so that a
 *            replacement cannot reuse the inode number.
 */
#ifndef KVCTL_BACKUP_BUCKET_SEGMENT_CURSOR_H
#define KVCTL_BACKUP_BUCKET_SEGMENT_CURSOR_H

#include "common/base/number_list.h"
#include "common/engine/journal/journal_copy.h"
#include "common/engine/journal/journal_reader.h"
#include "kvctl/backup/bucket/segment_image.h"

/* Set `directory`, and zero the rest. */
struct segment_cursor {
	const char *directory; /* borrowed */
	struct number_list numbers; /* of the segments, at the last refresh */
	struct file *file; /* NULL: the cursor has no place */
	struct journal_segment_header header; /* of that file */
	struct journal_reader reader;
	uint64_t offset;
	uint64_t next_sequence;
	uint64_t peeked_bytes;
};

/*
 * Lists the segments, and makes their new records visible. The cursor loses its
 * place if its file was replaced or removed.
 */
enum status segment_cursor_refresh(
    struct segment_cursor *cursor, struct error *err) MUST_CHECK;

/* Moves to the first record. The timeline has a segment. */
enum status segment_cursor_rewind(
    struct segment_cursor *cursor, struct error *err) MUST_CHECK;

/*
 * Moves past a record, whose checksum is compared unless it is 0. If the
 * segments with that record are gone, `next_sequence` is then beyond it.
 * CONFLICT: the timeline ends before the record, or has another one there.
 */
enum status segment_cursor_seek(struct segment_cursor *cursor,
    struct journal_mark mark, struct error *err) MUST_CHECK;

/*
 * Reads the next record, which may follow a gap. Its payload is empty at the
 * end, and is borrowed until the next call.
 */
enum status segment_cursor_peek(struct segment_cursor *cursor,
    struct segment_record *out, struct error *err) MUST_CHECK;

/* Moves past the record that was just read. */
void segment_cursor_advance(
    struct segment_cursor *cursor, const struct segment_record *record);

/* The cursor can be refreshed again afterwards. */
void segment_cursor_deinit(struct segment_cursor *cursor);

#endif
