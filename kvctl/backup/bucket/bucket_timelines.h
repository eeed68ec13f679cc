/*
 * bucket_timelines - the timelines of one store in a bucket, in both layouts.
 *
 * Failure    A missing or altered object is STATUS_CORRUPT, and is named.
 * Ownership  The list owns its timelines, and borrows the client.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_TIMELINES_H
#define KVCTL_BACKUP_BUCKET_BUCKET_TIMELINES_H

#include "common/engine/journal/journal_format.h"
#include "kvctl/backup/bucket/timeline_segments.h"

struct archive_backup;

struct bucket_timeline {
	struct timeline_place place;
	/* Its newest object. PIECE_NONE: see segments.damage. */
	struct archive_piece head;
	struct timeline_segments segments;
};

struct bucket_timelines {
	struct bucket_timeline *timelines; /* oldest first */
	size_t count;
};

/* Finds where each timeline ends. After a failure `out` is empty. */
enum status
bucket_timelines_read(struct s3_client *client, const uint8_t *store_id,
    struct bucket_timelines *out, struct error *err) MUST_CHECK;
void bucket_timelines_deinit(struct bucket_timelines *list);

/* Finds again where one timeline ends. */
enum status bucket_timeline_refresh(
    struct bucket_timeline *timeline, struct error *err) MUST_CHECK;

/* Finds the timeline whose name ends `path`. NOT_FOUND: there is none. */
enum status bucket_timelines_find_named(const struct bucket_timelines *list,
    const char *path, struct bucket_timeline **out,
    struct error *err) MUST_CHECK;

/* Returns the time at which the timeline began. */
uint64_t bucket_timeline_begin_s(const struct bucket_timeline *timeline);

/* Returns the backup's position, in the unit of the timeline's positions. */
uint64_t bucket_timeline_position(const struct bucket_timeline *timeline,
    const struct archive_backup *backup);

/* Downloads a piece of any kind, like timeline_get_piece(). */
enum status bucket_timeline_get(struct bucket_timeline *timeline,
    const struct archive_piece *piece, struct piece_content *out,
    struct error *err) MUST_CHECK;

/* Finds the time of the last write; 0 if none is known. */
enum status bucket_timeline_last_write(struct bucket_timeline *timeline,
    uint64_t *out_ms, struct error *err) MUST_CHECK;

/* Reads the header of the archived journal. It stays zeroed if that fails. */
void bucket_timeline_header(
    struct bucket_timeline *timeline, struct journal_segment_header *out);

/*
 * Reads the provenance in the newest object, and whether that records a clean
 * stop. An older release gives only `node`, and a damaged object nothing.
 */
enum status bucket_timeline_provenance(struct bucket_timeline *timeline,
    struct provenance *out, bool *is_stopped, struct error *err) MUST_CHECK;

#endif
