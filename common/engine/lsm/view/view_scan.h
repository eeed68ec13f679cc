/*
 * view_scan - what a view holds from one key to another, page by page.
 *
 * A scan shows live entries only: what is deleted, expired or in a deleted
 * range is passed over. Each call inspects a bounded number of entries and
 * returns copies, so that a loop is never held up and nothing borrowed dies.
 * Across turns of a loop a caller better keeps view_scan_resume_key() and
 * starts a new scan there on the view of that moment.
 *
 * Who must not wait for the disk (view_defer()) gets what comes before the next
 * page that is not in memory, or nothing, and misses that tell what to read.
 *
 * Failure    After a failed call the scan can only be closed.
 * Ownership  A scan keeps its view open. A page is the scan's, until the
 *            next call on it.
 * Threads    That of the view.
 * Limits     A page has up to view_scan_limits; one entry it always may have,
 *            whatever its size.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_SCAN_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_SCAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/record/key_count.h"

struct slot_set;
struct fence_set;
struct slot_table;
struct view;
struct view_scan;

/* What one call may do; a scan of few entries inspects a few more. */
#define VIEW_SCAN_STEPS_DEFAULT 2048

struct view_scan_options {
	struct slice start; /* the first key that is shown; empty: of all */
	struct slice end; /* the first that is not; empty: none */
	uint64_t sequence_max;
	uint64_t now_ms;
	/* If not NULL, the keys that are foreign by this table are hidden. */
	struct slot_table *slots;
	struct key_spaces spaces; /* needed with `slots` */
};

struct view_scan_limits {
	size_t entries_max; /* shown, from 1 */
	size_t bytes_max; /* of keys and values shown */
	size_t steps_max; /* inspected, from 1 */
	bool keys_only; /* leaves the values out */
};

struct view_scan_page {
	const struct entry *entries;
	/* May be 0 before the end: steps_max was reached, or something cold. */
	size_t count;
	bool is_end; /* there is nothing behind this page */
};

/* Begins a scan; the bytes of `options` are copied. */
struct view_scan *
view_scan_create(struct view *view, const struct view_scan_options *options);

/*
 * Has a scan that was just begun go from the last key to the first; the bounds
 * stay what they are.
 */
void view_scan_reverse(struct view_scan *scan);

/*
 * Makes a scan that was just begun show the store as of an earlier write, which
 * must not be before view_reader_horizon(), and judge expiry by an earlier
 * time. It then also shows the entries that have expired since, unless they
 * were compacted. Only the time may be earlier in ELEMENTS_DATABASE. Held
 * deadlines are shown as they are stored.
 */
void
view_scan_backdate(struct view_scan *scan, uint64_t sequence, uint64_t now_ms);

/*
 * Makes a scan that was just begun show only the entries that were written
 * after `sequence`. It does not read the tables that have no such entry.
 */
void view_scan_since(struct view_scan *scan, uint64_t sequence);

/* Makes a scan that was just begun go by the true deadlines: held_entry.h. */
void view_scan_resolve_held(
    struct view_scan *scan, struct fence_set *fences, struct key_spaces spaces);

/* Makes a scan that was just begun hide foreign keys. `slots` may be NULL. */
void view_scan_hide_foreign(struct view_scan *scan, struct slot_table *slots,
    const struct key_spaces *spaces);

/*
 * Makes a scan that was just begun show what is stored: also expired entries,
 * and the tombstones after the sequence `tombstones_after`. Deleted ranges stay
 * hidden. Unless `slots` is NULL, the scan must be within database 0, and shows
 * only the keys of those slots; they are borrowed.
 */
void view_scan_stored(struct view_scan *scan, uint64_t tombstones_after,
    const struct slot_set *slots, const struct key_spaces *spaces);

/* Lets view_scan_visit() pass values without verifying their checksums. */
void view_scan_skip_checksums(struct view_scan *scan);

/* NULL is allowed. */
void view_scan_close(struct view_scan *scan);

/* Shows what comes next. */
enum status
view_scan_read(struct view_scan *scan, const struct view_scan_limits *limits,
    struct view_scan_page *out, struct error *err) MUST_CHECK;

/*
 * Adds to *count what live entries come next, inspecting at most
 * `steps_max`; *is_end is true once there are no more.
 */
enum status view_scan_count(struct view_scan *scan, size_t steps_max,
    struct key_count *count, bool *is_end, struct error *err) MUST_CHECK;

/*
 * Calls on_entry() for the live entries that come next, until it returns false
 * or `steps_max` were inspected. Nothing is copied: the entry is borrowed for
 * the call, and of a string's value only the size may be used. A failure can
 * end the call of on_entry() at any read of the entry.
 */
enum status view_scan_visit(struct view_scan *scan, size_t steps_max,
    bool (*on_entry)(void *context, const struct entry *entry), void *context,
    bool *is_end, struct error *err) MUST_CHECK;

/* Appends the first live key to `key`, or nothing. */
enum status
view_scan_first(struct view *view, const struct view_scan_options *options,
    struct buffer *key, struct error *err) MUST_CHECK;

/*
 * Where another scan goes on behind the last page: its start, or the end of one
 * that goes backwards. Borrowed like a page.
 */
struct slice view_scan_resume_key(const struct view_scan *scan);

#endif
