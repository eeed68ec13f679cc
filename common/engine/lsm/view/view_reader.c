/*
 * A reader holds one open view and the sequence that it may see. A refresh
 * loads the control block, and opens the current view only if its number has
 * changed. Reads go to the view at that sequence. While a memtable recycles its
 * space, the reader pins what it may still read.
 */
#include "common/engine/lsm/view/view_reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arena.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/codec/checksum.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/memtable/memtable_pin.h"
#include "common/engine/lsm/record/live_entry.h"
#include "common/engine/lsm/table/block_cache.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/held_entry.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_largest.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/engine/lsm/view/view_reader_private.h"
#include "common/engine/lsm/view/view_sample.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/shard/slot_table.h"
#include "common/os/bus_guard.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"

/* Views that may come and go while one refresh tries to open them. */
#define RELOADS_MAX 64

/* A view that cannot be opened is not tried again at once for each request. */
#define RETRY_INTERVAL_NS (10 * UINT64_C(1000000))

/* Equals no word of a control block, so the next refresh loads the table. */
#define SHARDS_SEQUENCE_UNKNOWN UINT64_MAX

static enum status move_on(struct view_reader *reader, struct error *err);
static enum status load_slots(struct view_reader *reader, struct error *err);
static enum status load_fences(struct view_reader *reader, struct error *err);
static enum status load_state(struct view_reader *reader, struct error *err);
static enum status load_guarded(void *context, struct error *err);
static enum status find_control(struct view_reader *reader, struct error *err);
static enum status try_view(struct view_reader *reader, uint64_t number,
    bool *is_final, struct error *err);
static enum status
adopt(struct view_reader *reader, uint64_t number, struct error *err);
static void remember_failure(
    struct view_reader *reader, uint64_t number, const struct error *err);
static enum status
give_up(struct view_reader *reader, uint64_t number, struct error *err);

struct view_reader *
view_reader_create(const struct view_reader_options *options)
{
	struct view_reader *reader = mem_new(sizeof(*reader));

	bus_guard_install();
	store_path(
	    reader->runtime, options->runtime_directory, options->shard, "");
	store_path(reader->tables, options->data_directory, options->shard,
	    STORE_TABLES);
	reader->shard = options->shard;
	reader->clock = options->clock;
	reader->goes_by_store_clock = options->goes_by_store_clock;
	reader->shows_held = !options->resolves_held;
	reader->cache = block_cache_create(options->cache_bytes);
	return reader;
}

void
view_reader_resize_cache(struct view_reader *reader, size_t cache_bytes)
{
	block_cache_resize(reader->cache, cache_bytes);
}

struct view_reader *
view_reader_pin(struct view_reader *reader)
{
	uint64_t now_ms = view_reader_now_ms(reader);
	struct view_reader *pinned = mem_dup(reader, sizeof(*reader));

	CHECK(reader->is_fresh);
	pinned->view = view_retain(reader->view);
	pinned->slots = slot_table_retain(reader->slots);
	pinned->fences = fence_set_retain(reader->fences);
	pinned->now_ms = now_ms;
	pinned->control = NULL;
	pinned->cache = NULL;
	pinned->pin = (struct memtable_pin){0};
	memtable_pin_take(
	    &pinned->pin, reader->to_pin, reader->state.published_sequence);
	return pinned;
}

static void
close_view(struct view_reader *reader)
{
	memtable_pin_release(&reader->pin);
	reader->to_pin = NULL;
	view_close(reader->view);
	reader->view = NULL;
}

void
view_reader_close(struct view_reader *reader)
{
	if (reader == NULL)
		return;
	slot_table_close(reader->slots);
	fence_set_close(reader->fences);
	close_view(reader);
	control_close(reader->control);
	block_cache_close(reader->cache);
	mem_free(reader);
}

/* Completes a refresh, after the view and the sequence agree. */
static inline enum status
finish_refresh(struct view_reader *reader, struct error *err)
{
	reader->now_ms = 0;
	reader->is_fresh = true;
	if (UNLIKELY(
		reader->state.fences_sequence != reader->fences_sequence) &&
	    load_fences(reader, err) != STATUS_OK)
		return err->code;
	return LIKELY(reader->state.shards_sequence == reader->shards_sequence)
	    ? STATUS_OK
	    : load_slots(reader, err);
}

/*
 * Pins `to_pin` at the last sequence that was loaded. Call before loading the
 * next one, which is never lower.
 */
static void
view_reader_hold_pin(struct view_reader *reader)
{
	reader->is_pin_used = true;
	if (reader->pin.memtable != NULL)
		return;
	memtable_pin_take(
	    &reader->pin, reader->to_pin, reader->state.published_sequence);
	if (reader->on_pin != NULL)
		reader->on_pin(reader->on_pin_context);
}

enum status
view_reader_refresh(struct view_reader *reader, struct error *err)
{
	if (UNLIKELY(reader->to_pin != NULL))
		view_reader_hold_pin(reader);
	/*
	 * The sequence is loaded before the view number; the header says why.
	 * A block that cannot be read is looked for again by move_on().
	 */
	if (LIKELY(reader->view_number != 0) &&
	    LIKELY(load_state(reader, err) == STATUS_OK) &&
	    LIKELY(reader->state.view_number == reader->view_number))
		return finish_refresh(reader, err);
	return move_on(reader, err);
}

enum status
view_reader_idle_refresh(struct view_reader *reader, struct error *err)
{
	if (find_control(reader, err) != STATUS_OK)
		return give_up(reader, 0, err);
	return view_reader_refresh(reader, err);
}

static inline enum status
find(struct view_reader *reader, struct slice key, uint64_t sequence,
    struct entry *out, enum lookup *found, struct error *err)
{
	struct memtable_query query = {key, hash64(key), sequence};

	*found = LOOKUP_ABSENT;
	if (UNLIKELY(!reader->is_fresh))
		return error_set(
		    err, STATUS_UNAVAILABLE, "no current view is open");
	return view_find(reader->view, &query, out, found, err);
}

/*
 * Only a client's key expires with its last field. A hash that is being built
 * in SYSTEM_DATABASE may get live fields yet, and an entry of ELEMENTS_DATABASE
 * is a bucket, whose fields the metadata counts until they are reclaimed.
 */
static __attribute__((noinline)) bool
is_client_key(struct view_reader *reader, struct slice key)
{
	struct key_spaces spaces = view_reader_spaces(reader);

	return key_space_database(&spaces, key) < (int)SYSTEM_DATABASE;
}

static __attribute__((noinline)) bool
resolve_held(struct view_reader *reader, struct slice key, struct entry *entry)
{
	const struct key_spaces spaces = view_reader_spaces(reader);

	return !view_reader_resolves_held(reader) ||
	    held_entry_resolve(
		reader->fences, &spaces, key, entry, reader->now_ms);
}

/* Reads the clock only if the key, or a field of its hash, has a deadline. */
static inline bool
is_expired(struct view_reader *reader, struct slice key, struct entry *entry)
{
	if (entry->deadline_ms == 0 &&
	    !hash_has_deadlines(entry->type, entry->value))
		return false;
	if (entry_is_live(entry, view_reader_now_ms(reader)))
		return UNLIKELY(reader->fences != NULL) &&
		    !resolve_held(reader, key, entry);
	return entry_is_expired(entry, reader->now_ms) ||
	    is_client_key(reader, key);
}

static inline enum status
look_up(struct view_reader *reader, struct slice key, uint64_t sequence,
    struct entry *out, enum lookup *found, struct error *err)
{
	if (find(reader, key, sequence, out, found, err) != STATUS_OK)
		return err->code;
	if (*found == LOOKUP_FOUND && (out->deadline_ms | out->type) != 0 &&
	    is_expired(reader, key, out))
		*found = LOOKUP_ABSENT;
	return STATUS_OK;
}

enum status
view_reader_get(struct view_reader *reader, struct slice key, struct entry *out,
    enum lookup *found, struct error *err)
{
	return look_up(
	    reader, key, reader->state.published_sequence, out, found, err);
}

enum status
view_reader_find(struct view_reader *reader, struct slice key,
    struct entry *out, enum lookup *found, struct error *err)
{
	return find(
	    reader, key, reader->state.published_sequence, out, found, err);
}

struct view_horizon
view_reader_horizon(const struct view_reader *reader)
{
	struct view_horizon horizon = {0};
	const struct view_description *view;

	if (!reader->is_fresh)
		return horizon;
	view = view_describe(reader->view);
	horizon.time_ms = view->store_clock_ms;
	for (size_t i = 0; i < view->table_count; i++)
		if (view->tables[i].sequence_max > horizon.sequence)
			horizon.sequence = view->tables[i].sequence_max;
	return horizon;
}

enum status
view_reader_find_at(struct view_reader *reader, struct slice key,
    uint64_t sequence, struct entry *out, enum lookup *found, struct error *err)
{
	if (sequence > reader->state.published_sequence)
		sequence = reader->state.published_sequence;
	return find(reader, key, sequence, out, found, err);
}

struct table_misses *
view_reader_misses(const struct view_reader *reader)
{
	return reader->misses;
}

struct table_misses *
view_reader_defer(struct view_reader *reader, struct table_misses *misses)
{
	struct table_misses *before = reader->misses;

	reader->misses = misses;
	if (reader->view != NULL)
		(void)view_defer(reader->view, misses);
	return before;
}

void
view_reader_skip_strings(struct view_reader *reader, bool skips)
{
	if (reader->view != NULL)
		reader->view->pin.skip =
		    skips ? TABLE_SKIP_STRINGS : TABLE_SKIP_NONE;
}

void
view_reader_select_part(
    struct view_reader *reader, const struct string_part *part)
{
	if (reader->view != NULL)
		reader->view->pin.part = part;
}

void
view_reader_prefetch(
    struct view_reader *reader, const struct slice *keys, size_t count)
{
	struct memtable_query queries[VIEW_PREFETCH_MAX];

	if (!reader->is_fresh)
		return;
	/* What is not in memory would be waited for. */
	if (UNLIKELY(reader->misses != NULL &&
		reader->misses->skip_prefetch_count > 0)) {
		reader->misses->skip_prefetch_count--;
		return;
	}
	if (count > VIEW_PREFETCH_MAX)
		count = VIEW_PREFETCH_MAX;
	for (size_t i = 0; i < count; i++)
		queries[i] = (struct memtable_query){
		    keys[i], hash64(keys[i]), reader->state.published_sequence};
	view_prefetch(reader->view, queries, count);
}

enum status
view_reader_scan(struct view_reader *reader, struct slice start,
    struct slice end, struct view_scan **out, struct error *err)
{
	struct view_scan_options options = {.start = start, .end = end};

	*out = NULL;
	if (!reader->is_fresh)
		return error_set(
		    err, STATUS_UNAVAILABLE, "no current view is open");
	options.sequence_max = reader->state.published_sequence;
	options.now_ms = view_reader_now_ms(reader);
	*out = view_scan_create(reader->view, &options);
	if (UNLIKELY(reader->fences != NULL) &&
	    view_reader_resolves_held(reader))
		view_scan_resolve_held(
		    *out, reader->fences, view_reader_spaces(reader));
	return STATUS_OK;
}

struct ranges_call {
	struct view_reader *reader;
	struct range_set *into;
};

static enum status
ranges_guarded(void *context, struct error *err)
{
	struct ranges_call *call = context;

	return view_ranges(call->reader->view,
	    call->reader->state.published_sequence, call->into, err);
}

enum status
view_reader_ranges(
    struct view_reader *reader, struct range_set *into, struct error *err)
{
	struct ranges_call call = {reader, into};

	if (!reader->is_fresh)
		return error_set(
		    err, STATUS_UNAVAILABLE, "no current view is open");
	return bus_guard_run(ranges_guarded, &call, err);
}

enum status
view_reader_largest(
    struct view_reader *reader, struct view_largest **out, struct error *err)
{
	*out = NULL;
	if (!reader->is_fresh)
		return error_set(
		    err, STATUS_UNAVAILABLE, "no current view is open");
	*out = view_largest_create(reader->view, view_reader_spaces(reader),
	    reader->slots, reader->state.published_sequence,
	    view_reader_now_ms(reader));
	if (view_reader_resolves_held(reader))
		view_largest_resolve_held(*out, reader->fences);
	return STATUS_OK;
}

uint64_t
view_reader_now_ms(struct view_reader *reader)
{
	/* Few entries have a deadline, so the clock is read when one does. */
	if (reader->now_ms == 0 && reader->control != NULL)
		reader->now_ms = reader->goes_by_store_clock
		    ? reader->state.store_clock_ms
		    : control_now_ms(&reader->state, reader->clock);
	return reader->now_ms;
}

uint64_t
view_reader_shown_ms(struct view_reader *reader)
{
	uint64_t now_ms = view_reader_now_ms(reader);

	return reader->goes_by_store_clock && reader->control != NULL
	    ? now_ms + control_idle_ms(&reader->state, reader->clock)
	    : now_ms;
}

uint64_t
view_reader_applied_index(const struct view_reader *reader)
{
	return reader->state.applied_index;
}

uint64_t
view_reader_lag_ms(const struct view_reader *reader)
{
	uint64_t now_ms = clock_wall_ms(reader->clock);
	uint64_t store_ms = reader->state.store_clock_ms;

	return now_ms > store_ms ? now_ms - store_ms : 0;
}

struct key_spaces
view_reader_spaces(const struct view_reader *reader)
{
	struct key_spaces spaces;

	if (LIKELY(reader->state.spaces == 0) ||
	    !key_spaces_decode(reader->state.spaces, &spaces) ||
	    reader->state.published_sequence < spaces.since)
		return (struct key_spaces){0};
	return spaces;
}

const struct fence_set *
view_reader_fences(const struct view_reader *reader)
{
	return reader->fences;
}

uint64_t
view_reader_fences_sequence(const struct view_reader *reader)
{
	return reader->fences_sequence;
}

bool
view_reader_show_held(struct view_reader *reader, bool shows)
{
	bool before = reader->shows_held;

	reader->shows_held = shows;
	return before;
}

bool
view_reader_resolves_held(const struct view_reader *reader)
{
	return reader->fences != NULL && reader->fences->holds_deadlines &&
	    !reader->shows_held;
}

uint64_t
view_reader_field_time(struct view_reader *reader)
{
	return hash_field_time(
	    view_reader_now_ms(reader), view_reader_resolves_held(reader));
}

bool
view_reader_is_foreign(const struct view_reader *reader, struct slice stored)
{
	struct key_spaces spaces = view_reader_spaces(reader);

	return reader->slots != NULL &&
	    slot_table_is_foreign_stored(reader->slots, &spaces, stored);
}

uint32_t
view_reader_features(const struct view_reader *reader)
{
	struct control_status status = {0};

	if (reader->control != NULL)
		control_load_status(reader->control, &status);
	return status.features;
}

uint64_t
view_reader_shards_version(const struct view_reader *reader)
{
	return reader->shards_version;
}

uint64_t
view_reader_sequence(const struct view_reader *reader)
{
	return reader->state.published_sequence;
}

uint64_t
view_reader_take_damaged(struct view_reader *reader)
{
	return reader->view == NULL ? 0 : view_take_damaged(reader->view);
}

const struct view_description *
view_reader_describe(const struct view_reader *reader)
{
	return reader->is_fresh ? view_describe(reader->view) : NULL;
}

size_t
view_reader_memtable_bytes(const struct view_reader *reader, size_t index)
{
	return view_memtable_bytes(reader->view, index);
}

uint64_t
view_reader_adopted_count(const struct view_reader *reader)
{
	return reader->adopted_count;
}

struct estimate {
	struct view *view;
	struct slice start;
	struct slice end;
	uint64_t found;
};

static enum status
estimate_guarded(void *context, struct error *err)
{
	struct estimate *estimate = context;

	return view_key_estimate(estimate->view, estimate->start, estimate->end,
	    &estimate->found, err);
}

uint64_t
view_reader_key_estimate(
    struct view_reader *reader, struct slice start, struct slice end)
{
	struct estimate estimate = {reader->view, start, end, 0};
	struct error unread;

	/* What cannot be read counts nothing. */
	if (reader->view == NULL ||
	    bus_guard_run(estimate_guarded, &estimate, &unread) != STATUS_OK)
		return 0;
	return estimate.found;
}

void
view_reader_sample(struct view_reader *reader, struct slice start,
    struct slice end, size_t count, struct key_estimate *estimate,
    const struct view_sample_visitor *visitor)
{
	const struct view_scan_options options = {.start = start,
	    .end = end,
	    .sequence_max = reader->state.published_sequence,
	    .now_ms = view_reader_now_ms(reader),
	    .slots = reader->slots,
	    .spaces = view_reader_spaces(reader)};

	if (reader->is_fresh)
		view_sample(reader->view, &options, count, estimate, visitor);
}

struct newest_range {
	const struct view_reader *reader;
	uint64_t sequence;
};

static enum status
newest_range_guarded(void *context, struct error *err)
{
	struct newest_range *call = context;

	return view_newest_range(call->reader->view,
	    call->reader->state.published_sequence, &call->sequence, err);
}

uint64_t
view_reader_newest_range(const struct view_reader *reader)
{
	struct newest_range call = {.reader = reader};
	struct error unread;

	return reader->view != NULL &&
		bus_guard_run(newest_range_guarded, &call, &unread) == STATUS_OK
	    ? call.sequence
	    : view_reader_sequence(reader);
}

/* Of a retired block too: nothing is newer until another one has a view. */
static uint64_t
current_view(const struct view_reader *reader)
{
	return reader->state.view_number & ~CONTROL_RETIRED;
}

/* Opens what is current now, whatever was before. */
static enum status
move_on(struct view_reader *reader, struct error *err)
{
	uint64_t number = 0;

	reader->is_fresh = false;
	for (int attempt = 0; attempt < RELOADS_MAX; attempt++) {
		bool is_final = false;

		if (find_control(reader, err) != STATUS_OK ||
		    load_state(reader, err) != STATUS_OK)
			return give_up(reader, 0, err);
		number = current_view(reader);
		if (try_view(reader, number, &is_final, err) == STATUS_OK) {
			if (!is_final)
				continue;
			reader->failed_number = 0;
			return finish_refresh(reader, err);
		}
		if (is_final)
			return give_up(reader, number, err);
	}
	error_set(err, STATUS_UNAVAILABLE,
	    "the view changed %d times while it was being opened", RELOADS_MAX);
	return give_up(reader, number, err);
}

/* Looks up a key by its database, and blocks on the disk. */
static enum status
await_entry(struct view_reader *reader, unsigned database, struct slice name,
    struct entry *out, enum lookup *found, struct error *err)
{
	struct key_spaces spaces = view_reader_spaces(reader);
	struct table_misses *misses = view_reader_defer(reader, NULL);
	enum status status = STATUS_OK;
	struct arena memory = {0};
	struct slice key;

	*found = LOOKUP_ABSENT;
	if (key_space_place(&spaces, database, name, &memory, &key))
		status = view_reader_get(reader, key, out, found, err);
	arena_deinit(&memory);
	(void)view_reader_defer(reader, misses);
	return status;
}

/* No key can be read without the table. */
static enum status
load_slots(struct view_reader *reader, struct error *err)
{
	const struct control_state *state = &reader->state;
	enum lookup found = LOOKUP_ABSENT;
	struct entry entry;

	if (state->shards_sequence != 0 &&
	    await_entry(reader, SYSTEM_DATABASE, slice_of_string(SLOTS_KEY),
		&entry, &found, err) != STATUS_OK)
		return give_up(reader, reader->view_number, err);
	slot_table_close(reader->slots);
	reader->slots = found == LOOKUP_FOUND
	    ? slot_table_decode_stored(entry.value)
	    : NULL;
	/* The word may announce a batch that is not published yet. */
	reader->shards_sequence =
	    state->shards_sequence <= state->published_sequence
	    ? state->shards_sequence
	    : SHARDS_SEQUENCE_UNKNOWN;
	reader->shards_version++;
	return STATUS_OK;
}

/* After a rollback, release 0.7.0 ends an import without removing its fence. */
static bool
has_mark(void *reader, const struct fence *fence)
{
	struct error ignored;
	struct entry entry;
	enum lookup found;

	return fence->kind != FENCE_IMPORT || fence->mark_key.size == 0 ||
	    await_entry(reader, fence->first_database, fence->mark_key, &entry,
		&found, &ignored) != STATUS_OK ||
	    found == LOOKUP_FOUND;
}

/* If the announced entry is not published yet, the next refresh retries. */
static enum status
load_fences(struct view_reader *reader, struct error *err)
{
	enum lookup found;
	struct entry entry;

	if (await_entry(reader, SYSTEM_DATABASE, slice_of_string(FENCES_KEY),
		&entry, &found, err) != STATUS_OK)
		return give_up(reader, reader->view_number, err);
	fence_set_close(reader->fences);
	reader->fences = NULL;
	reader->fences_sequence = found == LOOKUP_FOUND ? entry.sequence : 0;
	if (found == LOOKUP_FOUND)
		reader->fences =
		    fence_set_decode(entry.value, has_mark, reader);
	return STATUS_OK;
}

/* A block whose page cannot be read is let go of. */
static enum status
load_state(struct view_reader *reader, struct error *err)
{
	if (LIKELY(bus_guard_run(load_guarded, reader, err) == STATUS_OK))
		return STATUS_OK;
	control_close(reader->control);
	reader->control = NULL;
	reader->view_number = 0;
	return error_wrap(err, "control block");
}

static enum status
load_guarded(void *context, struct error *err)
{
	struct view_reader *reader = context;

	control_load(reader->control, &reader->state);
	return STATUS_OK;
}

struct look {
	const struct control *control;
	struct control_state state;
};

static enum status
look_guarded(void *context, struct error *err)
{
	struct look *look = context;

	control_load(look->control, &look->state);
	return STATUS_OK;
}

static bool
has_view(const struct control *control)
{
	struct look look = {.control = control};
	struct error ignored;

	return bus_guard_run(look_guarded, &look, &ignored) == STATUS_OK &&
	    look.state.view_number != 0;
}

/*
 * Makes sure that the control block is the one under its path, if any is. What
 * the old one told is current until the new one has a view.
 */
static enum status
find_control(struct view_reader *reader, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct control *found;

	path_join(path, reader->runtime, VIEW_CONTROL_NAME);
	if (reader->control != NULL && control_is_at(reader->control, path))
		return STATUS_OK;
	if (control_open(path, reader->shard, &found, err) != STATUS_OK) {
		/* One whose file was removed still tells what is current. */
		return reader->control != NULL ? STATUS_OK : err->code;
	}
	if (reader->view_number != 0 && !has_view(found)) {
		control_close(found);
		return STATUS_OK;
	}
	/* Another block: its numbers have nothing to do with the old ones. */
	close_view(reader);
	control_close(reader->control);
	reader->control = found;
	reader->view_number = 0;
	reader->failed_number = 0;
	reader->shards_sequence = SHARDS_SEQUENCE_UNKNOWN;
	reader->is_fresh = false;
	return STATUS_OK;
}

/*
 * Opens one view and loads the sequence for it. Not *is_final: the view is
 * no longer current, so that trying again leads to another one.
 */
static enum status
try_view(struct view_reader *reader, uint64_t number, bool *is_final,
    struct error *err)
{
	char path[PATH_BYTES_MAX];

	*is_final = true;
	if (number == 0)
		return error_set(
		    err, STATUS_UNAVAILABLE, "no view has been published yet");
	if (number == reader->failed_number &&
	    clock_monotonic_ns(reader->clock) < reader->retry_ns)
		return error_copy(err, &reader->failure);
	if (number != reader->view_number &&
	    adopt(reader, number, err) != STATUS_OK) {
		struct error unused;

		path_join(path, reader->runtime, VIEW_CONTROL_NAME);
		*is_final = load_state(reader, &unused) == STATUS_OK &&
		    current_view(reader) == number &&
		    (control_is_at(reader->control, path) ||
			!path_exists(path));
		if (*is_final)
			remember_failure(reader, number, err);
		return err->code;
	}
	sync_point("view-opened");
	if (load_state(reader, err) != STATUS_OK)
		return err->code;
	/* The sequence of a newer view may be in a memtable that this lacks. */
	*is_final = current_view(reader) == number;
	return STATUS_OK;
}

static enum status
adopt(struct view_reader *reader, uint64_t number, struct error *err)
{
	struct view_description description = {0};
	struct view_sources sources = {
	    .folders = {reader->runtime, reader->tables},
	    .cache = reader->cache,
	    .previous = reader->view};
	struct view *opened;

	if (view_description_load(reader->runtime, number, reader->shard,
		control_store_id(reader->control), &description,
		err) != STATUS_OK ||
	    view_open(&description, &sources, &opened, err) != STATUS_OK) {
		view_description_deinit(&description);
		return err->code;
	}
	view_description_deinit(&description);
	close_view(reader);
	reader->view = opened;
	reader->to_pin = view_memtable_to_pin(opened);
	if (reader->to_pin != NULL)
		view_reader_hold_pin(reader);
	(void)view_defer(opened, reader->misses);
	reader->view_number = number;
	reader->adopted_count++;
	return STATUS_OK;
}

static void
remember_failure(
    struct view_reader *reader, uint64_t number, const struct error *err)
{
	reader->failed_number = number;
	reader->retry_ns =
	    clock_monotonic_ns(reader->clock) + RETRY_INTERVAL_NS;
	reader->failure = *err;
}

/* Nothing can be read until a later refresh succeeds. */
static enum status
give_up(struct view_reader *reader, uint64_t number, struct error *err)
{
	struct error cause = *err;

	reader->is_fresh = false;
	return error_set(err, STATUS_UNAVAILABLE,
	    "shard %u: view %" PRIu64 ": %s", reader->shard, number,
	    cause.text);
}

/* The pin that a reader's refreshes take on a recycling memtable */

void
view_reader_rest(struct view_reader *reader)
{
	memtable_pin_release(&reader->pin);
}

bool
view_reader_advance_pin(struct view_reader *reader)
{
	if (reader->pin.memtable != NULL && reader->is_pin_used)
		memtable_pin_advance(
		    &reader->pin, reader->state.published_sequence);
	else
		view_reader_rest(reader);
	reader->is_pin_used = false;
	return reader->pin.memtable != NULL;
}

void
view_reader_on_pin(
    struct view_reader *reader, void (*on_pin)(void *context), void *context)
{
	reader->on_pin = on_pin;
	reader->on_pin_context = context;
}
