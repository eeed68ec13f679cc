/*
 * piece_builder - gathers a timeline's records into its next piece.
 *
 * A store with few writes uploads many small pieces. So after a run of small
 * ones, a piece repeats their records, and a restore skips them.
 *
 * Ownership  A builder owns its buffers. A zeroed one is at a timeline's start.
 * Threads    Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_PIECE_BUILDER_H
#define KVCTL_BACKUP_BUCKET_PIECE_BUILDER_H

#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/bucket/segment_image.h"

/* A piece with its records, and without an id. */
struct piece_draft {
	struct archive_piece piece;
	uint32_t previous_checksum;
	struct segment_writer records;
};

struct piece_builder {
	struct archive_piece last; /* finished last; PIECE_NONE: none */
	uint32_t last_checksum;
	uint64_t last_stamp_ms;
	uint64_t last_index; /* of a log's last entry */
	struct piece_draft next;
	struct piece_draft run; /* the latest small pieces together */
	size_t run_count;
};

/* Continues after a piece that the bucket has. */
void piece_builder_resume(struct piece_builder *builder,
    const struct archive_piece *last, const struct piece_content *content);
void piece_builder_deinit(struct piece_builder *builder);

/* Begins a piece of that journal, from header->first_sequence on. */
void piece_builder_begin(struct piece_builder *builder,
    const struct journal_segment_header *header, bool is_log);

/* Returns false if the piece is full, or if a gap precedes the record. */
bool piece_builder_add(
    struct piece_builder *builder, const struct segment_record *record);

/*
 * Makes the piece `last`, and fills in its content, except for the node. The
 * records are borrowed until the next piece begins.
 */
void piece_builder_finish(struct piece_builder *builder, uint64_t archived_s,
    uint64_t id, struct piece_content *out);

/* Describes a mark of the last piece. Borrows like piece_builder_finish(). */
void piece_builder_mark(struct piece_builder *builder,
    const struct journal_segment_header *header, struct archive_piece *mark,
    struct piece_content *out);

#endif
