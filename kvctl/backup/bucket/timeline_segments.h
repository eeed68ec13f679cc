/*
 * timeline_segments - reads and deletes what release 0.5.0 has uploaded of a
 * timeline (FORMAT.md, "The archive's first layout").
 *
 * Failure    A missing or altered object is STATUS_CORRUPT, and is named.
 * Ownership  The struct owns its members. A zeroed one has no segments.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_SEGMENTS_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_SEGMENTS_H

#include "kvctl/backup/bucket/timeline_objects.h"
#include "kvctl/backup/bucket/timeline_state.h"

struct timeline_segments {
	struct timeline_state state; /* empty if it is missing or corrupt */
	struct error damage; /* OK, or what is wrong with the state */
	struct s3_listing objects;
	bool is_listed;
};

/* Reads the state, if there is one. */
enum status timeline_segments_read(const struct timeline_place *place,
    struct timeline_segments *out, struct error *err) MUST_CHECK;
void timeline_segments_deinit(struct timeline_segments *segments);

/* Fills in `objects` once. Notes damage if there are chunks, but no state. */
enum status timeline_segments_list(const struct timeline_place *place,
    struct timeline_segments *segments, struct error *err) MUST_CHECK;

/* Describes the segment with that index in the state. */
struct archive_piece
timeline_segments_piece(const struct timeline_segments *segments, size_t index);

/* Checks that the listing has all chunks of a segment. */
enum status timeline_segments_check(const struct timeline_place *place,
    const struct timeline_segments *segments, const struct archive_piece *piece,
    struct error *err) MUST_CHECK;

/*
 * Downloads a segment. After CORRUPT the content has the chunks before the
 * first missing one. Its records have their own checksums, and so can be used.
 */
enum status timeline_segments_get(const struct timeline_place *place,
    struct timeline_segments *segments, const struct archive_piece *piece,
    struct piece_content *out, struct error *err) MUST_CHECK;

/*
 * Deletes the segments before index `first`, and adds their number to *count.
 * SIZE_MAX deletes the state too.
 */
enum status timeline_segments_prune(const struct timeline_place *place,
    struct timeline_segments *segments, size_t first, size_t *count,
    struct error *err) MUST_CHECK;

/* Writes the name of the timeline's node; "" if it is not recorded. */
void timeline_segments_node(const struct timeline_segments *segments,
    char out[TIMELINE_NODE_BYTES_MAX + 1]);

#endif
