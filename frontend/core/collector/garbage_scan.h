/*
 * garbage_scan - finds the entries of large values that no key owns any more,
 * and builds the commands that delete them (common/engine/types/FORMAT.md,
 * "COLLECT").
 *
 * Every large value has an entry in the list of due times. A scan goes through
 * that list in rounds of bounded work. It waits for the disk, so it belongs on
 * a thread that serves no clients.
 *
 * Failure    A value that cannot be read is skipped, and reported as left over.
 * Threads    One thread at a time.
 */
#ifndef FRONTEND_CORE_COLLECTOR_GARBAGE_SCAN_H
#define FRONTEND_CORE_COLLECTOR_GARBAGE_SCAN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/command/batch.h"

struct garbage_scan;
struct key_reader;

/* The state of the store that the next rounds read. */
struct garbage_view {
	uint64_t now_ms;
	/* Hash fields up to this deadline may be destroyed: TIME.md. */
	uint64_t cutoff_ms;
	uint64_t write_count; /* changes with each write */
	uint64_t range_sequence; /* of the last range deletion of keys */
};

/* A pass over the due times from `from_ms` up to, not including, `end_ms`. */
struct garbage_pass {
	uint64_t from_ms;
	uint64_t end_ms;
	struct buffer cursor; /* owned; empty: the pass is not under way */
};

/* Zeroed before a round; the caller frees `writes`. */
struct garbage_round {
	struct batch_builder writes; /* a group for each value */
	unsigned checked_count; /* values */
	unsigned kept_count; /* of them: in use, or left over */
	unsigned collected_count; /* of them: deleted by `writes` */
	unsigned entry_count; /* deleted one by one */
	unsigned range_count;
	unsigned field_count; /* the cost of its RECLAIMs: field_scan.h */
	bool has_leftovers; /* possible garbage that cannot be deleted yet */
};

/* Borrows `keys`, and refreshes its view_reader. */
struct garbage_scan *garbage_scan_create(
    struct key_reader *keys, const char *runtime_directory, bool is_replicated);

/* NULL is allowed. */
void garbage_scan_close(struct garbage_scan *scan);

/* Moves on to the current state of the store. */
enum status garbage_scan_refresh(struct garbage_scan *scan,
    struct garbage_view *out, struct error *err) MUST_CHECK;

/* Begins or continues the pass, after a refresh. A failure ends the pass. */
void garbage_scan_run(struct garbage_scan *scan, struct garbage_pass *pass,
    struct garbage_round *round);

#endif
