#include "common/engine/lsm/view/view_scan.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/attributes.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/lsm/memtable/memtable_pin.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/live_entry.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/view/held_entry.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/os/bus_guard.h"
#include "common/engine/shard/slot_set.h"
#include "common/engine/shard/slot_table.h"

/* What is kept from one page to the next, and from a scan to another. */
#define BYTES_KEEP_MAX (1u << 20)
#define RESUME_KEEP_MAX 4096
#define ENTRIES_KEEP_MAX 4096
#define ENTRIES_CAPACITY_MIN 16

/* So many entries are taken at a time at most. */
#define TAKE_MAX 32

struct view_scan {
	struct view *view; /* retained */
	struct memtable_pin pin;
	uint64_t since; /* view_scan_since() */
	uint64_t sequence_max;
	uint64_t now_ms;
	struct table_misses *misses; /* borrowed; NULL: it waits for the disk */
	struct slot_table *slots; /* retained; NULL: no key is foreign */
	struct fence_set *fences; /* retained; NULL: no deadline is resolved */
	struct key_spaces spaces;
	bool is_stored; /* view_scan_stored(), with the next two */
	uint64_t tombstones_after;
	const struct slot_set *selected;
	bool is_reverse;
	bool skips_checksums;
	struct buffer bound; /* the end; backwards the first key to be shown */
	struct iterator *it; /* made by the first call, under the guard */
	/*
	 * Of the scan before, until another range is deleted: what is deleted,
	 * and an iterator that leaves it out.
	 */
	struct range_set ranges;
	bool has_ranges; /* `ranges` is what holds as of newest_range */
	uint64_t newest_range; /* view_newest_range() */
	struct iterator *spare_it; /* NULL: none */
	struct range_cursor range; /* in `ranges`, of the last key inspected */
	/* What was taken from it: those before `at` were inspected. */
	struct entry *taken; /* room for TAKE_MAX */
	size_t at;
	size_t count;
	/*
	 * The least key that may not have been inspected: the start; then the
	 * last one that was, with a zero byte behind. Backwards all keys that
	 * may not have been are less: the end, then the last one that was.
	 */
	struct buffer resume;
	bool is_end;
	bool is_failed;
	/* The page. */
	struct entry *entries;
	size_t entry_count;
	size_t entry_capacity;
	struct buffer bytes;
};

/* One guarded call. */
struct scan_call {
	struct view_scan *scan;
	struct view_scan_limits limits;
	/* Entries are counted, or visited, or else shown. */
	struct key_count *count;
	bool (*on_entry)(void *context, const struct entry *entry);
	void *context;
	bool is_full; /* the next entry would be too much */
	uint64_t counted;
	size_t bytes; /* of keys and values shown */
};

static void spare(struct view_scan *scan);
static enum status scan_run(struct scan_call *call, struct error *err);
static enum status scan_guarded(void *context, struct error *err);
static enum status scan_start(struct view_scan *scan, struct error *err);
static bool is_live(struct view_scan *scan, struct entry *entry);
static enum status
show(struct scan_call *call, const struct entry *entry, struct error *err);
static void fix_page(struct view_scan *scan);

struct view_scan *
view_scan_create(struct view *view, const struct view_scan_options *options)
{
	struct view_scan *scan = view->spare_scan;

	view->spare_scan = NULL;
	if (scan == NULL) {
		scan = mem_new(sizeof(*scan));
		scan->taken = mem_new_array(TAKE_MAX, sizeof(struct entry));
	}
	scan->view = view_retain(view);
	scan->sequence_max = options->sequence_max;
	memtable_pin_take(
	    &scan->pin, view_memtable_to_pin(view), options->sequence_max);
	scan->now_ms = options->now_ms;
	scan->misses = view->pin.misses;
	scan->is_end = options->end.size > 0 &&
	    slice_compare(options->start, options->end) >= 0;
	buffer_append_slice(&scan->resume, options->start);
	buffer_append_slice(&scan->bound, options->end);
	view_scan_hide_foreign(scan, options->slots, &options->spaces);
	return scan;
}

void
view_scan_reverse(struct view_scan *scan)
{
	struct buffer start = scan->resume;

	CHECK(scan->it == NULL && !scan->is_reverse);
	scan->resume = scan->bound;
	scan->bound = start;
	scan->is_reverse = true;
}

void
view_scan_backdate(struct view_scan *scan, uint64_t sequence, uint64_t now_ms)
{
	CHECK(scan->it == NULL);
	scan->sequence_max = u64_min(scan->sequence_max, sequence);
	scan->now_ms = u64_min(scan->now_ms, now_ms);
	fence_set_close(scan->fences);
	scan->fences = NULL;
}

void
view_scan_resolve_held(
    struct view_scan *scan, struct fence_set *fences, struct key_spaces spaces)
{
	CHECK(scan->it == NULL && scan->fences == NULL);
	scan->fences = fence_set_retain(fences);
	scan->spaces = spaces;
}

void
view_scan_since(struct view_scan *scan, uint64_t sequence)
{
	CHECK(scan->it == NULL);
	scan->since = sequence;
}

void
view_scan_hide_foreign(struct view_scan *scan, struct slot_table *slots,
    const struct key_spaces *spaces)
{
	CHECK(scan->it == NULL && scan->slots == NULL);
	if (slots == NULL || !slots->stores_foreign_keys)
		return;
	scan->slots = slot_table_retain(slots);
	scan->spaces = *spaces;
}

void
view_scan_stored(struct view_scan *scan, uint64_t tombstones_after,
    const struct slot_set *slots, const struct key_spaces *spaces)
{
	CHECK(scan->it == NULL);
	scan->is_stored = true;
	scan->tombstones_after = tombstones_after;
	scan->selected = slots;
	scan->spaces = *spaces;
}

void
view_scan_skip_checksums(struct view_scan *scan)
{
	scan->skips_checksums = true;
}

void
view_scan_close(struct view_scan *scan)
{
	struct view *view;

	if (scan == NULL)
		return;
	view = scan->view;
	memtable_pin_release(&scan->pin);
	slot_table_close(scan->slots);
	fence_set_close(scan->fences);
	if (scan->it != NULL && !scan->is_failed && scan->since == 0)
		scan->spare_it = scan->it;
	else
		iterator_close(scan->it);
	if (view->spare_scan != NULL)
		view_scan_free(scan);
	else
		spare(scan);
	view_close(view);
}

void
view_scan_free(struct view_scan *scan)
{
	if (scan == NULL)
		return;
	iterator_close(scan->spare_it);
	range_set_deinit(&scan->ranges);
	buffer_deinit(&scan->resume);
	buffer_deinit(&scan->bound);
	buffer_deinit(&scan->bytes);
	mem_free(scan->entries);
	mem_free(scan->taken);
	mem_free(scan);
}

/*
 * Leaves an empty scan to its view, with the memory for a page: that of a
 * large one would have to come from the kernel each time, and page by page.
 */
static void
spare(struct view_scan *scan)
{
	struct view_scan empty = {.resume = scan->resume,
	    .bound = scan->bound,
	    .bytes = scan->bytes,
	    .taken = scan->taken,
	    .ranges = scan->ranges,
	    .has_ranges = scan->has_ranges,
	    .newest_range = scan->newest_range,
	    .spare_it = scan->spare_it};

	buffer_clear(&empty.resume, RESUME_KEEP_MAX);
	buffer_clear(&empty.bound, RESUME_KEEP_MAX);
	buffer_clear(&empty.bytes, BYTES_KEEP_MAX);
	if (scan->entry_capacity <= ENTRIES_KEEP_MAX) {
		empty.entries = scan->entries;
		empty.entry_capacity = scan->entry_capacity;
	} else {
		mem_free(scan->entries);
	}
	scan->view->spare_scan = scan;
	*scan = empty;
}

enum status
view_scan_read(struct view_scan *scan, const struct view_scan_limits *limits,
    struct view_scan_page *out, struct error *err)
{
	struct scan_call call = {.scan = scan, .limits = *limits};

	CHECK(limits->entries_max > 0);
	CHECK(limits->steps_max > 0);
	scan->entry_count = 0;
	buffer_clear(&scan->bytes, BYTES_KEEP_MAX);
	if (scan_run(&call, err) != STATUS_OK)
		return err->code;
	fix_page(scan);
	*out = (struct view_scan_page){
	    scan->entries, scan->entry_count, scan->is_end};
	return STATUS_OK;
}

/* Runs a call that fills no page, so that only its steps are limited. */
static enum status
run_steps(
    struct scan_call *call, size_t steps_max, bool *is_end, struct error *err)
{
	CHECK(steps_max > 0);
	call->limits = (struct view_scan_limits){.entries_max = SIZE_MAX,
	    .bytes_max = SIZE_MAX,
	    .steps_max = steps_max};
	if (scan_run(call, err) != STATUS_OK)
		return err->code;
	*is_end = call->scan->is_end;
	return STATUS_OK;
}

enum status
view_scan_count(struct view_scan *scan, size_t steps_max,
    struct key_count *count, bool *is_end, struct error *err)
{
	struct scan_call call = {.scan = scan, .count = count};

	return run_steps(&call, steps_max, is_end, err);
}

enum status
view_scan_visit(struct view_scan *scan, size_t steps_max,
    bool (*on_entry)(void *context, const struct entry *entry), void *context,
    bool *is_end, struct error *err)
{
	struct scan_call call = {
	    .scan = scan, .on_entry = on_entry, .context = context};

	return run_steps(&call, steps_max, is_end, err);
}

enum status
view_scan_first(struct view *view, const struct view_scan_options *options,
    struct buffer *key, struct error *err)
{
	static const struct view_scan_limits limits = {.entries_max = 1,
	    .bytes_max = SIZE_MAX,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .keys_only = true};
	struct view_scan *scan = view_scan_create(view, options);
	struct view_scan_page page = {0};
	enum status status = STATUS_OK;

	while (status == STATUS_OK && page.count == 0 && !page.is_end)
		status = view_scan_read(scan, &limits, &page, err);
	if (status == STATUS_OK && page.count > 0)
		buffer_append_slice(key, page.entries[0].key);
	view_scan_close(scan);
	return status;
}

struct slice
view_scan_resume_key(const struct view_scan *scan)
{
	return buffer_slice(&scan->resume);
}

static enum status
scan_run(struct scan_call *call, struct error *err)
{
	struct view_scan *scan = call->scan;

	CHECK(!scan->is_failed);
	if (scan->is_end)
		return STATUS_OK;
	if (bus_guard_run(scan_guarded, call, err) != STATUS_OK) {
		scan->is_failed = true;
		return err->code;
	}
	return STATUS_OK;
}

/*
 * Notes where to go on, while what was taken is there. What was not inspected
 * may lie beyond the bound, where keys are of another database.
 */
static void
note_resume(struct view_scan *scan)
{
	bool is_inspected = scan->at > 0;

	if (scan->count == 0)
		return;
	buffer_clear(&scan->resume, BYTES_KEEP_MAX);
	buffer_append_slice(
	    &scan->resume, scan->taken[is_inspected ? scan->at - 1 : 0].key);
	if (is_inspected != scan->is_reverse)
		buffer_append_byte(&scan->resume, 0);
}

/* Takes up to `wanted` further entries; none are left at the end. */
static enum status
scan_take(struct view_scan *scan, size_t wanted, struct error *err)
{
	bool is_first = scan->it == NULL;

	/* It may have to stop here. */
	if (scan->misses != NULL)
		note_resume(scan);
	scan->at = 0;
	scan->count = 0;
	if (!is_first)
		return iterator_take(scan->it, scan->taken,
		    wanted < TAKE_MAX ? wanted : TAKE_MAX, &scan->count, err);
	if (scan_start(scan, err) != STATUS_OK)
		return err->code;
	if (scan->it->valid)
		scan->taken[scan->count++] = scan->it->entry;
	return STATUS_OK;
}

static void
count(struct scan_call *call, const struct entry *entry)
{
	call->count->keys++;
	call->count->has_field_deadlines |=
	    hash_has_deadlines(entry->type, entry->value);
	if (entry->deadline_ms == 0)
		return;
	call->count->expiring++;
	call->count->ttl_ms += entry->deadline_ms - call->scan->now_ms;
}

static enum status
visit(struct scan_call *call, const struct entry *entry, struct error *err)
{
	if (value_type_has_header(entry->type) &&
	    entry->unverified_in != NULL && !call->scan->skips_checksums &&
	    table_reader_verify_value(
		entry->unverified_in, entry->value, err) != STATUS_OK)
		return err->code;
	if (!call->on_entry(call->context, entry))
		call->limits.entries_max = call->counted;
	return STATUS_OK;
}

/* Whether the key lies behind the last one to be shown. */
static inline bool
is_beyond(const struct view_scan *scan, struct slice bound, struct slice key)
{
	return bound.size > 0 &&
	    (scan->is_reverse ? slice_compare(key, bound) < 0
			      : slice_compare(key, bound) >= 0);
}

/* Inspects what was taken, as far as the limits allow. */
static enum status
inspect(struct scan_call *call, size_t *steps, struct error *err)
{
	struct view_scan *scan = call->scan;
	const struct view_scan_limits *limits = &call->limits;
	const struct slice bound = buffer_slice(&scan->bound);

	while (scan->at < scan->count && *steps < limits->steps_max &&
	    call->counted < limits->entries_max) {
		struct entry *entry = &scan->taken[scan->at];

		if (is_beyond(scan, bound, entry->key)) {
			scan->is_end = true;
			return STATUS_OK;
		}
		if (is_live(scan, entry)) {
			size_t size = entry->key.size +
			    (limits->keys_only ? 0 : entry->value.size);

			/* What does not fit comes with the next call. */
			if (call->counted > 0 && call->count == NULL &&
			    call->bytes + size > limits->bytes_max) {
				call->is_full = true;
				return STATUS_OK;
			}
			call->bytes += size;
			call->counted++;
			if (call->count != NULL)
				count(call, entry);
			else if ((UNLIKELY(call->on_entry != NULL)
					 ? visit(call, entry, err)
					 : show(call, entry, err)) != STATUS_OK)
				return err->code;
		}
		scan->at++;
		++*steps;
	}
	return STATUS_OK;
}

/* What comes next is on the disk: another call begins there anew. */
static enum status
stop(struct view_scan *scan, bool has_moved)
{
	scan->misses->has_moved |= has_moved;
	iterator_close(scan->it);
	scan->it = NULL;
	return STATUS_OK;
}

static enum status
scan_guarded(void *context, struct error *err)
{
	struct scan_call *call = context;
	struct view_scan *scan = call->scan;
	const struct view_scan_limits *limits = &call->limits;
	size_t steps = 0;

	while (!scan->is_end && !call->is_full && steps < limits->steps_max &&
	    call->counted < limits->entries_max) {
		if (scan->at == scan->count) {
			if (scan_take(scan, limits->entries_max - call->counted,
				err) != STATUS_OK)
				return view_report_failure(scan->misses, err) ==
					STATUS_COLD
				    ? stop(scan, steps > 0)
				    : err->code;
			scan->is_end = scan->count == 0;
		}
		if (inspect(call, &steps, err) != STATUS_OK)
			return err->code;
	}
	if (!scan->is_end)
		note_resume(scan);
	return STATUS_OK;
}

/* Gathers the deleted ranges, if they are others than before. */
static enum status
find_ranges(struct view_scan *scan, struct error *err)
{
	uint64_t newest_range;

	if (view_newest_range(scan->view, scan->sequence_max, &newest_range,
		err) != STATUS_OK)
		return err->code;
	if (scan->has_ranges && scan->newest_range == newest_range)
		return STATUS_OK;
	iterator_close(scan->spare_it);
	scan->spare_it = NULL;
	/* This may end in the middle, and then they are none to go by. */
	scan->has_ranges = false;
	range_set_deinit(&scan->ranges);
	if (view_ranges(scan->view, scan->sequence_max, &scan->ranges, err) !=
	    STATUS_OK)
		return err->code;
	scan->newest_range = newest_range;
	scan->has_ranges = true;
	return STATUS_OK;
}

static enum status
scan_start(struct view_scan *scan, struct error *err)
{
	if (find_ranges(scan, err) != STATUS_OK)
		return err->code;
	scan->range.has_piece = false;
	if (scan->spare_it != NULL && scan->since == 0) {
		scan->it = scan->spare_it;
		scan->spare_it = NULL;
		view_iterator_renew(scan->view, scan->it, scan->sequence_max);
	} else {
		scan->it = view_iterator_create(scan->view, scan->since,
		    scan->sequence_max,
		    range_set_is_empty(&scan->ranges) ? NULL : &scan->ranges,
		    &scan->misses, &scan->bound);
	}
	return iterator_seek_way(
	    scan->it, buffer_slice(&scan->resume), scan->is_reverse, err);
}

/* Damage must not hide a key, so a deferred value is verified. */
static bool
has_damaged_fields(const struct view_scan *scan, const struct entry *entry)
{
	struct error ignored;

	return entry->unverified_in != NULL &&
	    !entry_is_expired(entry, scan->now_ms) &&
	    table_reader_verify_value(
		entry->unverified_in, entry->value, &ignored) != STATUS_OK;
}

static __attribute__((noinline)) bool
is_selected(const struct view_scan *scan, const struct entry *entry)
{
	return (entry->kind == ENTRY_PUT ||
		   entry->sequence > scan->tombstones_after) &&
	    (scan->selected == NULL ||
		slot_set_has(scan->selected,
		    key_slot(key_space_strip(&scan->spaces, 0, entry->key))));
}

static inline bool
is_visible(const struct view_scan *scan, struct entry *entry)
{
	return entry->kind == ENTRY_PUT &&
	    (entry_is_live(entry, scan->now_ms) ||
		has_damaged_fields(scan, entry)) &&
	    (LIKELY(scan->slots == NULL) ||
		!slot_table_is_foreign_stored(
		    scan->slots, &scan->spaces, entry->key)) &&
	    (LIKELY(scan->fences == NULL) ||
		held_entry_resolve(scan->fences, &scan->spaces, entry->key,
		    entry, scan->now_ms));
}

static bool
is_live(struct view_scan *scan, struct entry *entry)
{
	if ((scan->since > 0 && entry->sequence <= scan->since) ||
	    !(UNLIKELY(scan->is_stored) ? is_selected(scan, entry)
					: is_visible(scan, entry)))
		return false;
	if (range_set_is_empty(&scan->ranges))
		return true;
	if (scan->is_reverse)
		range_cursor_move_back(&scan->range, &scan->ranges, entry->key);
	else
		range_cursor_move(&scan->range, &scan->ranges, entry->key);
	return entry->sequence > scan->range.piece.sequence;
}

/*
 * Copies an entry into the page. Its bytes may move until the page is full,
 * so only their sizes are kept, and fix_page() finds them again.
 */
static enum status
show(struct scan_call *call, const struct entry *entry, struct error *err)
{
	struct view_scan *scan = call->scan;
	struct entry *shown;
	uint8_t *place;
	size_t size;

	scan->entries = array_reserve(scan->entries, scan->entry_count,
	    &scan->entry_capacity, ENTRIES_CAPACITY_MIN,
	    sizeof(*scan->entries));
	shown = &scan->entries[scan->entry_count++];
	*shown = *entry;
	if (call->limits.keys_only)
		shown->value = SLICE_EMPTY;
	size = shown->key.size + shown->value.size;
	if (UNLIKELY(scan->bytes.capacity - scan->bytes.end < size))
		(void)buffer_reserve(&scan->bytes, size);
	place = scan->bytes.data + scan->bytes.end;
	/* In a table a value stands right behind its key. */
	if (LIKELY(shown->value.data == shown->key.data + shown->key.size)) {
		memcpy(place, shown->key.data, size);
	} else {
		memcpy(place, shown->key.data, shown->key.size);
		if (shown->value.size > 0)
			memcpy(place + shown->key.size, shown->value.data,
			    shown->value.size);
	}
	scan->bytes.end += size;
	if (LIKELY(entry->unverified_in == NULL))
		return STATUS_OK;
	shown->unverified_in = NULL;
	return call->limits.keys_only
	    ? STATUS_OK
	    : table_reader_verify_value(
		  entry->unverified_in, entry->value, err);
}

static void
fix_page(struct view_scan *scan)
{
	const uint8_t *place = scan->bytes.data + scan->bytes.start;

	for (size_t i = 0; i < scan->entry_count; i++) {
		struct entry *entry = &scan->entries[i];

		entry->key.data = place;
		place += entry->key.size;
		entry->value.data = place;
		place += entry->value.size;
	}
}
