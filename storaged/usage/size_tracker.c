#include "storaged/usage/size_tracker.h"

/* Writes wait this long for the first scan under a new limit. */
#define PENDING_MS 200

/* The pause after a scan is a multiple of its cost, but at least `least_ms`. */
struct pace {
	uint64_t cost_factor;
	uint64_t least_ms;
};

static const struct pace stale_pace = {2, 0};
static const struct pace near_limit_pace = {10, 100};
static const struct pace limited_pace = {200, 1000};
static const struct pace unlimited_pace = {200, 5000};

/* The pause after a failed run, as its cost. */
#define FAILED_COST_MS 100

static void
abandon_pass(struct size_tracker *tracker)
{
	buffer_deinit(&tracker->pass.cursor);
	tracker->pass = (struct size_pass){0};
}

void
size_tracker_deinit(struct size_tracker *tracker)
{
	abandon_pass(tracker);
}

void
size_tracker_limit(struct size_tracker *tracker, uint64_t now_ms)
{
	abandon_pass(tracker);
	*tracker = (struct size_tracker){.is_limited = true,
	    .accuracy = SIZE_PENDING,
	    .pending_until_ms = now_ms + PENDING_MS};
}

void
size_tracker_unlimit(struct size_tracker *tracker)
{
	abandon_pass(tracker);
	tracker->is_limited = false;
	tracker->accuracy = SIZE_CURRENT;
}

void
size_tracker_clear(struct size_tracker *tracker)
{
	abandon_pass(tracker);
	*tracker = (struct size_tracker){.is_limited = tracker->is_limited,
	    .is_measured = true,
	    .first_deadline_ms = UINT64_MAX,
	    .scanned_ms = tracker->scanned_ms};
}

void
size_tracker_mark_stale(struct size_tracker *tracker)
{
	tracker->stale_count++;
	if (tracker->accuracy == SIZE_CURRENT)
		tracker->accuracy = SIZE_STALE;
}

static void
note_deadline(struct size_tracker *tracker, uint64_t deadline_ms)
{
	if (deadline_ms != 0 && deadline_ms < tracker->first_deadline_ms)
		tracker->first_deadline_ms = deadline_ms;
}

void
size_tracker_count(struct size_tracker *tracker, int sign, uint64_t bytes,
    uint64_t deadline_ms)
{
	tracker->size.bytes += sign * (int64_t)bytes;
	tracker->size.keys += sign;
	if (deadline_ms == 0)
		return;
	tracker->size.expiring_keys += sign;
	if (sign > 0) {
		tracker->uncertain_bytes += bytes;
		note_deadline(tracker, deadline_ms);
	}
}

void
size_tracker_guess(
    struct size_tracker *tracker, uint64_t bytes, uint64_t deadline_ms)
{
	tracker->is_inexact = true;
	tracker->uncertain_bytes += bytes;
	note_deadline(tracker, deadline_ms);
}

/* Returns true if an error in the size may soon evict keys or refuse writes. */
static bool
is_near_limit(
    const struct size_tracker *tracker, const struct scan_facts *facts)
{
	uint64_t target = facts->target_bytes;

	return facts->state != QUOTA_OPEN ||
	    (tracker->uncertain_bytes >= target / 50 &&
		facts->quota_bytes + tracker->uncertain_bytes >=
		    target - target / 5);
}

static bool
has_paused(const struct size_tracker *tracker, const struct pace *pace,
    uint64_t now_ms)
{
	uint64_t pause_ms = tracker->cost_ms * pace->cost_factor;

	return now_ms - tracker->scanned_ms >=
	    (pause_ms > pace->least_ms ? pause_ms : pace->least_ms);
}

bool
size_tracker_is_due(
    struct size_tracker *tracker, const struct scan_facts *facts)
{
	uint64_t now_ms = facts->now_ms;

	if (tracker->accuracy == SIZE_PENDING &&
	    now_ms >= tracker->pending_until_ms)
		tracker->accuracy = SIZE_STALE;
	if (tracker->pass.is_under_way)
		return tracker->is_limited ||
		    has_paused(tracker, &unlimited_pace, now_ms);
	if (tracker->is_limited && tracker->accuracy != SIZE_CURRENT)
		return has_paused(tracker, &stale_pace, now_ms);
	if (!tracker->is_inexact && facts->time_ms < tracker->first_deadline_ms)
		return false;
	if (!tracker->is_limited)
		return has_paused(tracker, &unlimited_pace, now_ms);
	return has_paused(tracker,
	    is_near_limit(tracker, facts) ? &near_limit_pace : &limited_pace,
	    now_ms);
}

void
size_tracker_begin_run(
    struct size_tracker *tracker, uint64_t time_ms, struct scan_part *part)
{
	struct size_pass *pass = &tracker->pass;

	if (!pass->is_under_way) {
		pass->is_under_way = true;
		pass->stale_count = tracker->stale_count;
		tracker->counted_time_ms = time_ms;
		tracker->is_inexact = false;
		tracker->first_deadline_ms = UINT64_MAX;
		tracker->uncertain_bytes = 0;
	}
	pass->at_snapshot = tracker->size;
	part->time_ms = tracker->counted_time_ms;
	buffer_append_slice(&part->cursor, buffer_slice(&pass->cursor));
}

static int64_t
move_towards(int64_t from, int64_t to, double share)
{
	return from + (int64_t)((double)(to - from) * share);
}

/* Each run weighs in the baseline by its share of the keys that were found. */
static void
add_run(struct size_pass *pass, const struct database_size *found)
{
	struct database_size *baseline = &pass->baseline;
	double share = pass->found.keys == 0
	    ? 1
	    : (double)found->keys / (double)(pass->found.keys + found->keys);

	pass->found.bytes += found->bytes;
	pass->found.keys += found->keys;
	pass->found.expiring_keys += found->expiring_keys;
	baseline->bytes =
	    move_towards(baseline->bytes, pass->at_snapshot.bytes, share);
	baseline->keys =
	    move_towards(baseline->keys, pass->at_snapshot.keys, share);
	baseline->expiring_keys = move_towards(
	    baseline->expiring_keys, pass->at_snapshot.expiring_keys, share);
}

static void
complete_pass(struct size_tracker *tracker)
{
	const struct size_pass *pass = &tracker->pass;
	struct database_size *size = &tracker->size;

	size->bytes += pass->found.bytes - pass->baseline.bytes;
	size->keys += pass->found.keys - pass->baseline.keys;
	size->expiring_keys +=
	    pass->found.expiring_keys - pass->baseline.expiring_keys;
	tracker->is_measured = true;
	tracker->accuracy = pass->stale_count == tracker->stale_count
	    ? SIZE_CURRENT
	    : SIZE_STALE;
	abandon_pass(tracker);
}

void
size_tracker_end_run(struct size_tracker *tracker, struct scan_part *part,
    bool is_exact, uint64_t now_ms)
{
	struct size_pass *pass = &tracker->pass;

	if (!pass->is_under_way || part->outcome == SCAN_NOT_BEGUN) {
		buffer_deinit(&part->cursor);
		return;
	}
	/* The size has moved between the snapshots of two runs. */
	tracker->is_inexact |= !is_exact ||
	    (pass->found.keys > 0 &&
		pass->baseline.bytes != pass->at_snapshot.bytes);
	buffer_deinit(&pass->cursor);
	pass->cursor = part->cursor;
	pass->elapsed_ms += part->elapsed_ms;
	tracker->scanned_ms = now_ms;
	tracker->cost_ms =
	    tracker->is_limited ? pass->elapsed_ms : part->elapsed_ms;
	if (part->outcome == SCAN_FAILED) {
		tracker->is_inexact = true;
		tracker->cost_ms += FAILED_COST_MS;
		abandon_pass(tracker);
		return;
	}
	note_deadline(tracker, part->first_deadline_ms);
	add_run(pass, &part->found);
	if (part->outcome == SCAN_COMPLETE)
		complete_pass(tracker);
}
