/*
 * record_summary - the position and the time of an archived record, which is a
 * batch of a store's journal or an entry of a replicated log.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_RECORD_SUMMARY_H
#define KVCTL_BACKUP_BUCKET_RECORD_SUMMARY_H

#include "kvctl/backup/bucket/segment_image.h"

struct record_summary {
	/* The batch's sequences; for an entry, both are its index. */
	uint64_t first_position;
	uint64_t last_position;
	uint64_t stamp_ms; /* 0: it has none */
	bool is_write;
};

/*
 * A record that a newer node wrote may not decode. It has no stamp then, and an
 * entry has position 0.
 */
struct record_summary
record_summarize(const struct segment_record *record, bool is_log);

/* Returns the last intact write in a segment; zeroed if there is none. */
struct record_summary record_find_last_write(struct slice segment, bool is_log);

#endif
