/*
 * timeline_objects - lists, reads and writes the pieces of one timeline in a
 * bucket (FORMAT.md, "The archive").
 *
 * Only a key that a listing has shown is read, because a policy may answer a
 * request for a missing object with 403.
 *
 * Failure    A missing or altered object is STATUS_CORRUPT, and is named.
 * Ownership  A list owns its array. A zeroed list is empty.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_OBJECTS_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_OBJECTS_H

#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/backup_folder.h"

/* Not a timeline: releases 0.6.0 and 0.7.0 store one constant object there. */
#define TIMELINE_FENCE_NAME "1970-01-01T00-00-00Z"

struct timeline_place {
	struct s3_client *client; /* borrowed */
	uint8_t store_id[STORE_ID_BYTES];
	char name[BACKUP_NAME_BYTES];
};

/* Writes the key of an object of the timeline; "" gives its prefix. */
void timeline_key(const struct timeline_place *place, const char *name,
    char out[S3_KEY_BYTES_MAX]);

/* Writes the key of a piece of records, or of a mark. */
void timeline_piece_key(const struct timeline_place *place,
    const struct archive_piece *piece, char out[S3_KEY_BYTES_MAX]);

/* Writes the key of the piece's damage flag, which is listed just before it. */
void timeline_flag_key(const struct timeline_place *place,
    const struct archive_piece *piece, char out[S3_KEY_BYTES_MAX]);

struct piece_list {
	struct archive_piece *pieces;
	size_t count;
};

void piece_list_add(struct piece_list *list, const struct archive_piece *piece);
void piece_list_deinit(struct piece_list *list);

/* A listing in progress. Set `kind` and `after`, and zero the rest. */
struct piece_pages {
	enum piece_kind kind;
	char after[S3_KEY_BYTES_MAX]; /* a name, or the start of one */
	size_t page_count; /* of the last page's keys */
	bool is_at_end;
};

/* Appends a page. Pages begin small, so that a short search stays cheap. */
enum status timeline_list_page(const struct timeline_place *place,
    struct piece_pages *pages, struct piece_list *out,
    struct error *err) MUST_CHECK;

/*
 * Finds the newest mark of the piece `limit` or of an earlier one; of any piece
 * if `limit` is NULL. Its kind is PIECE_NONE if there is none.
 */
enum status timeline_find_mark(const struct timeline_place *place,
    const struct archive_piece *limit, struct archive_piece *out,
    struct error *err) MUST_CHECK;

/* The end of a timeline. A member that is absent has the kind PIECE_NONE. */
struct timeline_end {
	struct archive_piece mark; /* the newest */
	struct archive_piece piece; /* the last, from the mark's own on */
	size_t unmarked_count; /* pieces after the mark */
};

enum status timeline_read_end(const struct timeline_place *place,
    struct timeline_end *out, struct error *err) MUST_CHECK;

/* Finds the last piece of records by listing them all. */
enum status timeline_search_last(const struct timeline_place *place,
    struct archive_piece *out, struct error *err) MUST_CHECK;

/* Checks that `piece` is the last one; for PIECE_NONE, that there is none. */
enum status timeline_ends_with(const struct timeline_place *place,
    const struct archive_piece *piece, bool *out, struct error *err) MUST_CHECK;

/* Replaces the content, which the caller releases also after a failure. */
enum status timeline_get_piece(const struct timeline_place *place,
    const struct archive_piece *piece, struct piece_content *out,
    struct error *err) MUST_CHECK;

/*
 * Reads the provenance of a piece or mark, and whether it records a clean stop.
 * A damaged object has neither, and is no failure.
 */
enum status timeline_get_provenance(const struct timeline_place *place,
    const struct archive_piece *piece, struct provenance *out, bool *is_stopped,
    struct error *err) MUST_CHECK;

enum status timeline_put_piece(const struct timeline_place *place,
    const struct archive_piece *piece, const struct piece_content *content,
    struct error *err) MUST_CHECK;

#endif
