/*
 * record_edits - buffered writes to the records of consumer groups.
 *
 * Private to common/engine/apply. Each splice rewrites a path of the tree, and
 * one command may change thousands of records. So its writes are collected, as
 * in a WriteBatch of RocksDB, then sorted, and applied with one splice for each
 * leaf. Lookups do not see a write until it has been flushed.
 *
 * Ownership  Records are copied. Zeroed, there are no edits.
 */
#ifndef COMMON_ENGINE_APPLY_STREAMS_RECORD_EDITS_H
#define COMMON_ENGINE_APPLY_STREAMS_RECORD_EDITS_H

#include "common/engine/types/stream_groups.h"
#include "common/engine/apply/collections/ordered_value.h"

struct record_edit;

struct record_edits {
	struct buffer row; /* the encoded records */
	struct record_edit *list;
	size_t count;
};

void record_edits_deinit(struct record_edits *edits);

/* Of several edits of one key, the last one counts. */
void
record_edits_put(struct record_edits *edits, const struct group_record *record);
void record_edits_delete(
    struct record_edits *edits, const struct group_record *record);

/*
 * Applies and forgets the edits. Memory of the step after `mark` may be freed:
 * ordered_reclaim().
 */
enum status
record_edits_flush(struct record_edits *edits, struct ordered *value,
    const struct arena_mark *mark, struct error *err) MUST_CHECK;

#endif
