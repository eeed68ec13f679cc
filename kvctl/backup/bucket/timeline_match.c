#include "kvctl/backup/bucket/timeline_match.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "kvctl/backup/bucket/record_summary.h"
#include "kvctl/backup/bucket/timeline_scan.h"
#include "storaged/archive/archive_list.h"
#include "storaged/backup/backup_order.h"

/* A running node's timeline may be this much behind its backup. */
#define UPLOAD_LAG_S 300

enum match {
	MATCH_NONE,
	MATCH_POSSIBLE, /* the backup's last record cannot be compared */
	MATCH_CERTAIN,
};

static bool
is_earlier(
    const struct bucket_timeline *timeline, const struct archive_backup *backup)
{
	return strcmp(timeline->place.name, backup->name) <= 0;
}

/*
 * In a log, a difference proves something only if the entry has a stamp of its
 * own, and `is_final` says that no later entry has replaced it.
 */
static enum match
compare_records(struct slice segment, bool is_log, bool is_final,
    uint64_t position, uint64_t clock_ms)
{
	enum match match = MATCH_POSSIBLE;
	struct segment_reader reader;
	struct segment_record record;
	uint64_t stamp_ms = 0;

	if (!segment_reader_init(&reader, segment))
		return MATCH_POSSIBLE;
	while (segment_reader_next(&reader, &record)) {
		struct record_summary summary =
		    record_summarize(&record, is_log);

		if (summary.stamp_ms > 0)
			stamp_ms = summary.stamp_ms;
		if (summary.last_position == position && stamp_ms == clock_ms)
			return MATCH_CERTAIN;
		if (summary.last_position >= position && !is_log)
			return MATCH_NONE;
		/* The clock may also be that of a neighbouring entry. */
		if (stamp_ms == clock_ms &&
		    summary.last_position <= position + 1) {
			is_final = false;
			match = MATCH_POSSIBLE;
		}
		if (is_final && summary.last_position == position &&
		    summary.stamp_ms > 0)
			match = MATCH_NONE;
	}
	return match;
}

/* Returns the first piece that is not wholly before the position, or NULL. */
static const struct archive_piece *
find_start(const struct timeline_scan *scan)
{
	for (size_t i = 0; i < scan->chain.count; i++) {
		const struct archive_piece *piece = &scan->chain.links[i].piece;

		if (piece->last_position >= scan->position ||
		    (piece->kind == PIECE_SEGMENT && piece->is_log))
			return piece;
	}
	return NULL;
}

static enum status
compare_start(const struct timeline_scan *scan,
    const struct archive_backup *backup, enum match *out, struct error *err)
{
	const struct archive_piece *start = find_start(scan);
	const struct archive_piece *head = &scan->timeline->head;
	struct piece_content content = {0};
	enum status status;

	/*
	 * A copy of the volume may have written more than its original. The
	 * first layout records neither the positions nor the rewinds of a log.
	 */
	*out = MATCH_NONE;
	if (head->kind != PIECE_SEGMENT &&
	    head->last_position < scan->position &&
	    archive_backup_is_due(backup, head->archived_s * 1000))
		return STATUS_OK;
	*out = MATCH_POSSIBLE;
	if (start == NULL || start->first_position > scan->position) {
		/* A restored store's journal begins after its backup. */
		if (start != NULL && !start->is_log &&
		    start->first_position == scan->position + 1)
			*out = MATCH_CERTAIN;
		return STATUS_OK;
	}
	status = bucket_timeline_get(scan->timeline, start, &content, err);
	*out = compare_records(content.segment, start->is_log,
	    start->kind != PIECE_SEGMENT &&
		head->rewound_position < scan->position,
	    scan->position, backup->clock_ms);
	buffer_deinit(&content.bytes);
	return status == STATUS_CORRUPT ? STATUS_OK : status;
}

static enum status
match_timeline(struct bucket_timeline *timeline,
    const struct archive_backup *backup, enum match *out, struct error *err)
{
	struct timeline_scan scan;
	enum status status = timeline_scan_begin(
	    &scan, timeline, bucket_timeline_position(timeline, backup), err);

	*out = MATCH_NONE;
	if (status == STATUS_OK)
		status = compare_start(&scan, backup, out, err);
	timeline_scan_deinit(&scan);
	if (!is_earlier(timeline, backup) &&
	    (*out == MATCH_POSSIBLE || timeline->head.is_log))
		*out = MATCH_NONE;
	return status;
}

/* Returns the last time before the backup at which the timeline was written. */
static uint64_t
active_s(
    const struct bucket_timeline *timeline, const struct archive_backup *backup)
{
	return u64_min(backup_order_name_time(backup->name),
	    u64_max(
		timeline->head.archived_s, bucket_timeline_begin_s(timeline)));
}

/*
 * Among equal matches, the timeline that was active at the backup's time wins,
 * and then the last that began before the backup, or else the first.
 */
enum status
timeline_match_find(const struct bucket_timelines *list,
    const struct archive_backup *backup, struct bucket_timeline **out,
    struct error *err)
{
	uint64_t made_s = backup_order_name_time(backup->name);
	enum match best = MATCH_NONE;

	*out = list->count == 1 ? list->timelines : NULL;
	if (list->count == 1)
		return STATUS_OK;
	for (size_t i = list->count; i-- > 0;) {
		struct bucket_timeline *timeline = &list->timelines[i];
		enum match match;

		if (match_timeline(timeline, backup, &match, err) != STATUS_OK)
			return err->code;
		if (match == MATCH_NONE || match < best ||
		    (match == best && is_earlier(*out, backup) &&
			active_s(timeline, backup) <= active_s(*out, backup)))
			continue;
		*out = timeline;
		best = match;
		if (match == MATCH_CERTAIN && is_earlier(timeline, backup) &&
		    active_s(timeline, backup) == made_s)
			break;
	}
	return STATUS_OK;
}

/* Returns true if another timeline began between its end and the backup. */
static bool
is_replaced(const struct bucket_timelines *list, size_t index,
    const struct archive_backup *backup)
{
	for (size_t i = index + 1; i < list->count; i++)
		if (is_earlier(&list->timelines[i], backup) &&
		    bucket_timeline_begin_s(&list->timelines[i]) >=
			list->timelines[index].head.archived_s)
			return true;
	return false;
}

enum status
timeline_match_guess(const struct bucket_timelines *list,
    const struct archive_backup *backup, struct bucket_timeline **out,
    struct error *err)
{
	uint64_t made_s = backup_order_name_time(backup->name);
	size_t count = 0;

	*out = NULL;
	for (size_t i = list->count; i-- > 0;) {
		struct bucket_timeline *timeline = &list->timelines[i];
		uint64_t end_s = timeline->head.archived_s;

		if (!is_earlier(timeline, backup) ||
		    is_replaced(list, i, backup) ||
		    end_s + UPLOAD_LAG_S < made_s)
			continue;
		*out = timeline;
		count++;
	}
	return count == 1 ? STATUS_OK
			  : timeline_match_find(list, backup, out, err);
}

enum status
timeline_match_continues(const struct bucket_timelines *list,
    struct bucket_timeline *timeline, const struct archive_backup *backup,
    bool *out, struct error *err)
{
	struct bucket_timeline *found;
	enum match match;

	if (match_timeline(timeline, backup, &match, err) != STATUS_OK)
		return err->code;
	*out = match == MATCH_CERTAIN;
	if (match != MATCH_POSSIBLE)
		return STATUS_OK;
	if (timeline_match_find(list, backup, &found, err) != STATUS_OK)
		return err->code;
	*out = found == timeline;
	return STATUS_OK;
}
