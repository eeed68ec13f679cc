/*
 * size_tracker - the size of one database, and when it has to be measured.
 *
 * The size of a limited database follows every write. A scan provides the
 * starting point, and corrects what writes do not show: keys that have expired,
 * deleted ranges, and replaced values that were not in memory. The size of an
 * unlimited database comes from occasional scans alone.
 *
 * A scan of one run is exact. Between the runs of a longer one, writes can be
 * missed or counted twice, so it is repeated later.
 *
 * Threads  Pure. `now_ms` is monotonic, and `time_ms` is the store's time.
 */
#ifndef STORAGED_USAGE_SIZE_TRACKER_H
#define STORAGED_USAGE_SIZE_TRACKER_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/usage/quota_policy.h"
#include "storaged/usage/size_scan.h"

/* A scan that has begun. */
struct size_pass {
	bool is_under_way;
	struct buffer cursor;
	struct database_size found;
	/* The tracked size at the last snapshot, and its mean over all runs. */
	struct database_size at_snapshot;
	struct database_size baseline;
	uint64_t stale_count; /* when it began */
	uint64_t elapsed_ms;
};

struct size_tracker {
	struct database_size size;
	bool is_limited;
	bool is_measured;
	enum size_accuracy accuracy;
	uint64_t pending_until_ms;
	uint64_t stale_count;
	/* Keys that had expired at this time are not in `size`. */
	uint64_t counted_time_ms;
	/* Since the last scan began: */
	bool is_inexact;
	uint64_t first_deadline_ms;
	uint64_t uncertain_bytes; /* written with a deadline, or guessed */
	struct size_pass pass;
	uint64_t scanned_ms; /* when the last run ended */
	uint64_t cost_ms; /* of the last scan; of its last run if not limited */
};

void size_tracker_deinit(struct size_tracker *tracker);

/* Each of these three abandons a scan that is under way. */
void size_tracker_limit(struct size_tracker *tracker, uint64_t now_ms);
void size_tracker_unlimit(struct size_tracker *tracker);
void size_tracker_clear(struct size_tracker *tracker);

/* An unknown part of the database has changed. */
void size_tracker_mark_stale(struct size_tracker *tracker);

/* Counts a key that is written (1), or one that is replaced or deleted (-1). */
void size_tracker_count(struct size_tracker *tracker, int sign, uint64_t bytes,
    uint64_t deadline_ms);

/* Counts a write whose old value is unknown as one that keeps the size. */
void size_tracker_guess(
    struct size_tracker *tracker, uint64_t bytes, uint64_t deadline_ms);

struct scan_facts {
	uint64_t now_ms;
	uint64_t time_ms;
	/* Of the database's quota, if it is limited: */
	uint64_t quota_bytes;
	uint64_t target_bytes;
	enum quota_state state;
};

/* Returns true if the next run is due. Also ends the wait for a first scan. */
bool size_tracker_is_due(
    struct size_tracker *tracker, const struct scan_facts *facts);

/* Prepares a run on a snapshot that the tracked size agrees with. */
void size_tracker_begin_run(
    struct size_tracker *tracker, uint64_t time_ms, struct scan_part *part);

/* Takes the part's cursor. */
void size_tracker_end_run(struct size_tracker *tracker, struct scan_part *part,
    bool is_exact, uint64_t now_ms);

#endif
