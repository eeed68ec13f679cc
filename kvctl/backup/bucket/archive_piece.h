/*
 * archive_piece - the name and the content of an object of the archive
 * (FORMAT.md, "The archive").
 *
 * A *position* is what a backup records: a sequence of the store's journal, or
 * an index of a replicated log. A *sequence* numbers the archived records.
 *
 * Ownership  A content owns its buffer. A zeroed content is empty.
 * Threads    Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_ARCHIVE_PIECE_H
#define KVCTL_BACKUP_BUCKET_ARCHIVE_PIECE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "kvctl/backup/bucket/provenance.h"

#define ARCHIVE_PIECE_NAME_BYTES 160
/* Above the records of a full piece and one more record of any size. */
#define ARCHIVE_PIECE_BYTES_MAX ((size_t)256 << 20)

enum piece_kind {
	PIECE_NONE,
	PIECE_SEGMENT, /* a segment of the first layout */
	PIECE_RECORDS,
	PIECE_MARK, /* no records: only a later time for the piece before it */
};

/* The fields of a piece's name, and what else a listing shows. */
struct archive_piece {
	enum piece_kind kind;
	bool is_log;
	/* The greatest so far. A log's segment does not tell it, and has 0. */
	uint64_t last_position;
	uint64_t last_sequence;
	uint64_t archived_s; /* no later piece has a write from before then */
	/* Earlier pieces have no record from this position on. */
	uint64_t first_position;
	uint64_t first_sequence; /* 0: unknown, in a log's segment */
	uint64_t last_write_ms; /* in this or an earlier piece; 0: unknown */
	/* `last_position` when a stamp or an index last went back; 0: never. */
	uint64_t rewound_position;
	uint64_t previous_id; /* 0: the timeline begins, or a gap precedes */
	uint64_t id; /* random; of a segment, its number */
	uint64_t stored_bytes; /* only an estimate of the content's size */
	bool is_cold; /* it may have to be retrieved before it can be read */
	bool is_flagged; /* it has a damage flag */
};

struct piece_content {
	struct buffer bytes;
	struct slice segment; /* in `bytes`: the records (segment_image.h) */
	char node[TIMELINE_NODE_BYTES_MAX + 1];
	/* Of the payloads of the record before the piece, and of its last. */
	uint32_t previous_checksum; /* 0: unknown */
	uint32_t last_checksum; /* 0: unknown */
	uint64_t last_stamp_ms;
	bool is_stopped; /* of a mark: the node has stopped cleanly there */
	/* To encode; borrowed, or NULL. See archive_piece_provenance(). */
	const struct provenance *provenance;
};

void archive_piece_name(
    const struct archive_piece *piece, char out[ARCHIVE_PIECE_NAME_BYTES]);

/* Writes a text that sorts just before the names with that end. */
void archive_piece_name_start(enum piece_kind kind, uint64_t last_position,
    uint64_t last_sequence, char out[ARCHIVE_PIECE_NAME_BYTES]);

/* Returns false unless archive_piece_name() can have written the name. */
bool archive_piece_parse_name(
    const char *name, enum piece_kind kind, struct archive_piece *out);

/* Orders by the last record, and then by time. */
int archive_piece_compare(
    const struct archive_piece *one, const struct archive_piece *other);

/* Appends the object. Ignores content->bytes. */
void archive_piece_encode(const struct archive_piece *piece,
    const struct piece_content *content, struct buffer *out);

/*
 * Checks content->bytes against their hash and the piece's name, and fills in
 * the other fields. Fails with CORRUPT or VERSION.
 */
enum status archive_piece_decode(const struct archive_piece *piece,
    struct piece_content *content, struct error *err) MUST_CHECK;

/* Reads a decoded piece's provenance. Sets `node` even if it has none. */
void archive_piece_provenance(
    const struct piece_content *content, struct provenance *out);

/* Appends the SHA-256 of `first` and `rest`, a line feed, and these bytes. */
void
archive_object_seal(struct slice first, struct slice rest, struct buffer *out);

/* Returns false unless the hash is right. Sets `out` to the bytes after it. */
bool archive_object_open(struct slice object, struct slice *out);

#endif
