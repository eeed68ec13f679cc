/*
 * segment_image - writes and reads the records of a journal segment in memory
 * (storaged/FORMAT.md, "Journal").
 *
 * Ownership  A writer owns its buffer. A reader borrows its bytes.
 * Threads    Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_SEGMENT_IMAGE_H
#define KVCTL_BACKUP_BUCKET_SEGMENT_IMAGE_H

#include "common/base/buffer.h"
#include "common/engine/journal/journal_format.h"

struct segment_record {
	uint64_t first_sequence;
	uint64_t last_sequence;
	struct slice payload;
};

struct segment_writer {
	struct buffer bytes; /* the caller may consume what it has stored */
	struct journal_base base;
	uint64_t size; /* of the segment so far */
};

/* Discards the content. Uses the header's identity, number and sequence. */
void segment_writer_begin(
    struct segment_writer *writer, const struct journal_segment_header *header);
void segment_writer_add(
    struct segment_writer *writer, const struct segment_record *record);

struct segment_reader {
	struct journal_segment_header header;
	struct slice bytes;
	struct journal_base base;
	uint64_t offset; /* of the next record */
	uint64_t next_sequence;
};

/* Returns false unless the bytes begin with an intact header. */
bool segment_reader_init(struct segment_reader *reader, struct slice bytes);

/* Returns false unless an intact record with the next sequence follows. */
bool
segment_reader_next(struct segment_reader *reader, struct segment_record *out);

#endif
