/*
 * timeline_scan - lists and downloads a timeline in a bucket from a position
 * on. Its cost does not depend on what precedes that position.
 *
 * Ownership  A scan owns its chain, and borrows the timeline.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_SCAN_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_SCAN_H

#include "kvctl/backup/bucket/bucket_timelines.h"
#include "kvctl/backup/bucket/piece_chain.h"

struct timeline_scan {
	struct bucket_timeline *timeline;
	uint64_t position;
	struct piece_chain chain; /* linked for `position` */
	struct piece_pages pages; /* is_at_end: the chain has every piece */
	bool has_segments; /* the chain has some of the first layout */
};

/* Lists the first pieces. The scan needs timeline_scan_deinit() in any case. */
enum status timeline_scan_begin(struct timeline_scan *scan,
    struct bucket_timeline *timeline, uint64_t position,
    struct error *err) MUST_CHECK;
void timeline_scan_deinit(struct timeline_scan *scan);

/* Lists further pieces, or all that are left. */
enum status
timeline_scan_extend(struct timeline_scan *scan, struct error *err) MUST_CHECK;
enum status timeline_scan_complete(
    struct timeline_scan *scan, struct error *err) MUST_CHECK;

/* Marks the first layout's segments as damaged that lack a chunk. */
enum status timeline_scan_check_segments(
    struct timeline_scan *scan, struct error *err) MUST_CHECK;

/*
 * Marks the pieces after the position as damaged that are cold or flagged. A
 * download must not call it, because it may be able to read them.
 */
void timeline_scan_trust_listing(struct timeline_scan *scan);

/* Finds the latest --until that a chain with a break serves; 0: none. */
enum status timeline_scan_end_before_break(const struct timeline_scan *scan,
    uint64_t *out_ms, struct error *err) MUST_CHECK;

/*
 * Says why the link `index` is not reached, as STATUS_CORRUPT. Returns true if
 * the bucket once had what is missing, and false for a gap in the upload.
 */
bool timeline_scan_explain(
    const struct timeline_scan *scan, size_t index, struct error *out);

/* `damage` is NULL if the piece is intact. A failure ends the download. */
typedef enum status timeline_on_piece(void *context, size_t index,
    const struct piece_content *content, const struct error *damage,
    struct error *err);

/* Downloads these links, a few at a time, and delivers them in order. */
enum status timeline_scan_fetch(const struct timeline_scan *scan,
    const size_t *indexes, size_t count, timeline_on_piece *on_piece,
    void *context, struct error *err) MUST_CHECK;

#endif
