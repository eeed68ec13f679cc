/*
 * group_work - the state of one mutation of consumer groups, and the helpers
 * that its operations share. Private to common/engine/apply.
 */
#ifndef COMMON_ENGINE_APPLY_STREAMS_GROUP_WORK_H
#define COMMON_ENGINE_APPLY_STREAMS_GROUP_WORK_H

#include "common/codec/name_table.h"
#include "common/engine/types/group_change.h"
#include "common/engine/apply/streams/record_edits.h"

struct group_work {
	struct ordered *value;
	struct group_change change;
	uint64_t now_ms;
	enum group_status status;
	struct group_record group; /* if `status` is DONE */
	struct record_edits edits;
	struct name_table seen_ids; /* since the last flush */
	struct arena_mark mark;
	struct buffer items; /* of the result */
	int64_t number; /* of the result */
};

/* Returns true if the mutation has any of these: enum group_option. */
static inline bool
group_has_option(const struct group_work *work, uint32_t options)
{
	return (work->change.options & options) != 0;
}

/* Applies the buffered edits, so that lookups see them. */
enum status group_flush(struct group_work *work, struct error *err) MUST_CHECK;

/*
 * Decodes and consumes the next id of the mutation; *has_id is false at the
 * end. Flushes the edits if the id is repeated.
 */
enum status group_next_id(struct group_work *work, struct stream_id *id,
    bool *has_id, struct error *err) MUST_CHECK;

/* Deletes a PENDING record, and its OWNED one. */
void group_delete_pending(struct group_work *work, struct group_record pending);

#endif
