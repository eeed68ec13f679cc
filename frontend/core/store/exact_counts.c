#include "frontend/core/store/exact_counts.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/view_changes.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/reader/key_reader.h"

#define NEVER UINT64_MAX

/* Between two checks of the stop flag. */
#define SCAN_STEPS 65536u

/*
 * A lookup costs about as much as scanning this many entries. With 20 million
 * keys, bench_dbsize.py measures 30 us for a lookup, and 90 to 250 ns for an
 * entry.
 */
#define ENTRIES_PER_LOOKUP 128u

#define UNUSED_MS_MAX (10 * 60 * 1000)

/* exact_counts_find() looks no further ahead. */
#define LOOK_AHEAD_MS 2000u

/* The keys that expire in one millisecond. */
struct wheel_slot {
	uint32_t keys;
	uint32_t expiring; /* those with a deadline of their own */
};

struct exact_count {
	struct view_reader *state; /* pinned; NULL during the scan */
	uint64_t now_ms;
	uint64_t keys;
	uint64_t expiring;
	uint64_t expiry_sum_ms; /* of those; it may wrap around */
	bool has_field_deadlines;
	struct wheel_slot *wheel; /* by time modulo its size; or NULL */
	uint64_t wheel_end_ms; /* the wheel has every expiry before this time */
	uint64_t used_ms;
	uint64_t lookup_count; /* since then */
	uint64_t lookups_max;
};

struct exact_counts {
	struct key_reader keys;
	struct exact_count *databases[SYSTEM_DATABASE];
	uint64_t scan_count;
};

struct exact_counts *
exact_counts_create(struct view_reader *reader)
{
	struct exact_counts *counts = mem_new(sizeof(*counts));

	counts->keys.view = reader;
	return counts;
}

static void
drop_count(struct exact_counts *counts, unsigned database)
{
	struct exact_count *count = counts->databases[database];

	if (count == NULL)
		return;
	view_reader_close(count->state);
	mem_free(count->wheel);
	mem_free(count);
	counts->databases[database] = NULL;
}

void
exact_counts_close(struct exact_counts *counts)
{
	if (counts == NULL)
		return;
	for (unsigned i = 0; i < SYSTEM_DATABASE; i++)
		drop_count(counts, i);
	key_reader_deinit(&counts->keys);
	mem_free(counts);
}

/* Keys and time */

/* Returns when the key expires. A hash does so with its last field. */
static uint64_t
expiry_of(const struct entry *entry)
{
	uint64_t expiry_ms =
	    entry->deadline_ms != 0 ? entry->deadline_ms : NEVER;

	if (entry->kind != ENTRY_PUT)
		return 0;
	return hash_has_deadlines(entry->type, entry->value)
	    ? u64_min(expiry_ms, hash_last_deadline(entry->value))
	    : expiry_ms;
}

/* Adds a live key if `sign` is 1, and removes it if `sign` is -1. */
static void
count_entry(struct exact_count *count, const struct entry *entry, int sign)
{
	uint64_t expiry_ms = expiry_of(entry);
	int expiring = entry->deadline_ms != 0 ? sign : 0;
	struct wheel_slot *slot;

	if (expiry_ms <= count->now_ms)
		return;
	count->keys += (uint64_t)sign;
	if (expiry_ms == NEVER)
		return;
	count->expiring += (uint64_t)expiring;
	count->expiry_sum_ms += (uint64_t)expiring * expiry_ms;
	count->has_field_deadlines |= expiry_ms != entry->deadline_ms;
	if (expiry_ms - count->now_ms > EXACT_COUNT_WHEEL_MS)
		count->wheel_end_ms = u64_min(count->wheel_end_ms, expiry_ms);
	if (expiry_ms >= count->wheel_end_ms)
		return;
	if (count->wheel == NULL)
		count->wheel =
		    mem_new_array(EXACT_COUNT_WHEEL_MS, sizeof(*slot));
	slot = &count->wheel[expiry_ms % EXACT_COUNT_WHEEL_MS];
	slot->keys += (uint32_t)sign;
	slot->expiring += (uint32_t)expiring;
}

/* Subtracts the keys that expire until `now_ms`, before the wheel's end. */
static void
advance_wheel(struct exact_count *count, uint64_t now_ms)
{
	uint64_t last_ms =
	    u64_min(now_ms, count->now_ms + EXACT_COUNT_WHEEL_MS);

	for (uint64_t ms = count->now_ms + 1;
	     count->wheel != NULL && ms <= last_ms; ms++) {
		struct wheel_slot *slot =
		    &count->wheel[ms % EXACT_COUNT_WHEEL_MS];

		if (slot->keys == 0)
			continue;
		count->keys -= slot->keys;
		count->expiring -= slot->expiring;
		count->expiry_sum_ms -= slot->expiring * ms;
		*slot = (struct wheel_slot){0};
	}
	count->now_ms = now_ms;
}

static struct key_count
result_of(const struct exact_count *count)
{
	return (struct key_count){.keys = count->keys,
	    .expiring = count->expiring,
	    .ttl_ms = count->expiry_sum_ms - count->expiring * count->now_ms,
	    .has_field_deadlines = count->has_field_deadlines};
}

/* No part is read from the state, so it need not prevent their recycling. */
static void
keep_state(struct exact_count *count, struct view_reader *reader)
{
	view_reader_close(count->state);
	count->state = view_reader_pin(reader);
	view_reader_rest(count->state);
}

/* The first count */

static bool
on_scanned(void *count, const struct entry *entry)
{
	count_entry(count, entry, 1);
	return true;
}

static bool
scan_database(
    struct exact_counts *counts, unsigned database, const atomic_bool *stop)
{
	struct exact_count *count = mem_new(sizeof(*count));
	const struct key_range all = {0};
	struct view_scan *scan;
	struct error ignored;
	bool is_end = false;

	drop_count(counts, database);
	counts->databases[database] = count;
	counts->scan_count++;
	count->now_ms = view_reader_now_ms(counts->keys.view);
	count->wheel_end_ms = NEVER;
	if (key_reader_scan(&counts->keys, database, &all, &scan, &ignored) !=
	    STATUS_OK)
		return false;
	view_scan_skip_checksums(scan);
	/* Later changes are counted by their stored deadlines too. */
	view_scan_backdate(scan, UINT64_MAX, UINT64_MAX);
	while (!is_end && (stop == NULL || !atomic_load(stop)) &&
	    view_scan_visit(scan, SCAN_STEPS, on_scanned, count, &is_end,
		&ignored) == STATUS_OK)
		continue;
	view_scan_close(scan);
	keep_state(count, counts->keys.view);
	return is_end;
}

/* Later counts */

static enum status
on_change(void *context, const struct entry *entry, struct error *err)
{
	struct exact_count *count = context;
	enum lookup found;
	struct entry old;

	if (view_reader_is_foreign(count->state, entry->key))
		return STATUS_OK;
	if (++count->lookup_count > count->lookups_max)
		return error_set(
		    err, STATUS_BUSY, "too many keys have changed");
	if (view_reader_find(count->state, entry->key, &old, &found, err) !=
	    STATUS_OK)
		return err->code;
	if (found == LOOKUP_FOUND)
		count_entry(count, &old, -1);
	count_entry(count, entry, 1);
	return STATUS_OK;
}

/* Moves a count to the reader's state. After false it must be dropped. */
static bool
apply_changes(
    struct exact_counts *counts, unsigned database, uint64_t lookups_max)
{
	struct exact_count *count = counts->databases[database];
	struct view_reader *reader = counts->keys.view;
	const struct key_spaces spaces = view_reader_spaces(reader);
	uint64_t now_ms = view_reader_now_ms(reader);
	const struct key_range all = {0};
	struct key_range range;
	struct error ignored;
	enum status status;

	arena_clear(&counts->keys.memory);
	if (view_reader_describe(reader) == NULL || now_ms < count->now_ms ||
	    now_ms >= count->wheel_end_ms ||
	    spaces.since != view_reader_spaces(count->state).since ||
	    view_reader_shards_version(reader) !=
		view_reader_shards_version(count->state) ||
	    !key_space_range(
		&spaces, database, &all, &counts->keys.memory, &range))
		return false;
	advance_wheel(count, now_ms);
	count->lookups_max = lookups_max;
	view_reader_skip_strings(count->state, true);
	status = view_changes_visit(
	    count->state, reader, &range, on_change, count, &ignored);
	view_reader_skip_strings(count->state, false);
	keep_state(count, reader);
	return status == STATUS_OK;
}

bool
exact_counts_update(struct exact_counts *counts, unsigned database,
    const atomic_bool *stop, struct key_count *out)
{
	struct exact_count *count = counts->databases[database];

	if (view_reader_describe(counts->keys.view) == NULL ||
	    ((count == NULL || !apply_changes(counts, database, UINT64_MAX)) &&
		!scan_database(counts, database, stop))) {
		drop_count(counts, database);
		return false;
	}
	count = counts->databases[database];
	count->used_ms = count->now_ms;
	count->lookup_count = 0;
	*out = result_of(count);
	return true;
}

bool
exact_counts_maintain(struct exact_counts *counts, uint64_t changes_max)
{
	bool has_counts = false;

	for (unsigned i = 0; i < SYSTEM_DATABASE; i++) {
		const struct exact_count *count = counts->databases[i];
		uint64_t lookups_left;

		if (count == NULL)
			continue;
		lookups_left = u64_min(changes_max,
		    u64_excess(
			count->keys / ENTRIES_PER_LOOKUP, count->lookup_count));
		if (apply_changes(
			counts, i, count->lookup_count + lookups_left) &&
		    count->now_ms - count->used_ms < UNUSED_MS_MAX)
			has_counts = true;
		else
			drop_count(counts, i);
	}
	return has_counts;
}

bool
exact_counts_find(const struct exact_counts *counts, unsigned database,
    unsigned divisor, struct key_count *out, uint64_t *stale_ms)
{
	const struct exact_count *count = counts->databases[database];
	uint64_t expired = 0;

	if (count == NULL)
		return false;
	*out = result_of(count);
	*stale_ms = count->wheel_end_ms;
	if (count->wheel == NULL)
		return true;
	*stale_ms = u64_min(*stale_ms, count->now_ms + LOOK_AHEAD_MS);
	for (uint64_t ms = count->now_ms + 1; ms < *stale_ms; ms++) {
		expired += count->wheel[ms % EXACT_COUNT_WHEEL_MS].keys;
		if (expired > count->keys / divisor)
			*stale_ms = ms;
	}
	return true;
}

uint64_t
exact_counts_scan_count(const struct exact_counts *counts)
{
	return counts->scan_count;
}
