#include "frontend/core/collector/garbage_scan.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/view/control_monitor.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/reader/key_reader.h"

/* A round ends at the first of these limits. */
#define ROUND_VALUES_MAX 1024u
#define ROUND_ENTRIES_MAX 4096u
#define ROUND_RANGES_MAX 8u
#define ROUND_BYTES_MAX (256u << 10)
#define ROUND_MS_MAX 200u

/*
 * A value with more is deleted as a range. A memtable takes only 128 ranges,
 * and each of them costs reads some time until compaction drops it.
 */
#define LISTED_ENTRIES_MAX 8192u
#define LISTED_BYTES_MAX (2u << 20)

/* Deleted entries are steps too, until compaction drops them. */
#define STEPS_MAX 65536u

/*
 * While the index of deadlines is being built, the `expired` notification needs
 * the expired entry (expiries.h).
 */
#define PURGE_DELAY_MS 4000u

struct garbage_scan {
	struct key_reader *keys; /* borrowed */
	struct control_monitor *store; /* NULL in a cluster */
	struct control_expiry expiry;
	struct buffer owner; /* the stored key of the current value */
	struct buffer entries; /* u32 each: its buckets and nodes */
	struct buffer collected; /* u64 each: the versions of this round */
};

enum verdict {
	VERDICT_OWNED,
	VERDICT_GARBAGE,
	/*
	 * The key has expired on a single node, and still has its metadata
	 * entry, which setting the clock back would revive.
	 */
	VERDICT_EXPIRED,
	VERDICT_FOREIGN, /* being imported; or expired, and not this shard's */
	VERDICT_HELD, /* expired, by a clock that may be wrong */
};

struct garbage_scan *
garbage_scan_create(
    struct key_reader *keys, const char *runtime_directory, bool is_replicated)
{
	struct garbage_scan *scan = mem_new(sizeof(*scan));

	scan->keys = keys;
	if (!is_replicated)
		scan->store = control_monitor_create(runtime_directory, 0);
	return scan;
}

void
garbage_scan_close(struct garbage_scan *scan)
{
	if (scan == NULL)
		return;
	control_monitor_close(scan->store);
	buffer_deinit(&scan->owner);
	buffer_deinit(&scan->entries);
	buffer_deinit(&scan->collected);
	mem_free(scan);
}

/* The ranges that COLLECT deletes leave no garbage, and do not count. */
static enum status
find_range_sequence(struct view_reader *view, uint64_t *out, struct error *err)
{
	struct key_spaces spaces = view_reader_spaces(view);
	struct range_set ranges = {0};
	struct range_tombstone range;
	enum status status = view_reader_ranges(view, &ranges, err);
	size_t index = 0;

	*out = 0;
	while (status == STATUS_OK && range_set_next(&ranges, &index, &range))
		if (range.sequence > *out &&
		    key_space_database(&spaces, range.start) !=
			ELEMENTS_DATABASE)
			*out = range.sequence;
	range_set_deinit(&ranges);
	return status;
}

enum status
garbage_scan_refresh(
    struct garbage_scan *scan, struct garbage_view *out, struct error *err)
{
	struct view_reader *view = scan->keys->view;
	uint64_t now_ms = clock_monotonic_ms(&clock_system);

	if (view_reader_idle_refresh(view, err) != STATUS_OK)
		return err->code;
	out->now_ms = view_reader_now_ms(view);
	/* Each entry of a replicated log takes a sequence, even a tick. */
	out->write_count =
	    view_reader_sequence(view) - view_reader_applied_index(view);
	out->cutoff_ms = out->now_ms;
	if (scan->store != NULL) {
		const struct control_expiry *expiry = &scan->expiry;

		scan->expiry = control_monitor_read(scan->store, now_ms).expiry;
		/* Even a newer hash may have fields from before the leap. */
		out->cutoff_ms =
		    u64_excess(expiry->expired_ms, expiry->held_ms);
	}
	return find_range_sequence(view, &out->range_sequence, err);
}

static enum verdict
check_expired(const struct garbage_scan *scan, const struct entry *metadata)
{
	const struct control_expiry *expiry = &scan->expiry;
	uint64_t held_ms =
	    metadata->sequence <= expiry->held_sequence ? expiry->held_ms : 0;

	if (scan->store == NULL)
		return VERDICT_GARBAGE;
	return metadata->deadline_ms + held_ms + PURGE_DELAY_MS <=
		expiry->expired_ms
	    ? VERDICT_EXPIRED
	    : VERDICT_HELD;
}

/* COLLECT spares such a value, and a sweep follows the end of the import. */
static bool
is_imported(const struct view_reader *view, struct slice stored_key)
{
	const struct slot_table *table = view_reader_slots(view);
	const struct key_spaces spaces = view_reader_spaces(view);

	return table != NULL && slot_table_is_importing(table) &&
	    slot_state_is_import(
		slot_table_state_stored(table, &spaces, stored_key));
}

/* Sets scan->owner, and the deadline of a value that is in use. */
static enum status
check_owner(struct garbage_scan *scan, uint64_t version, enum verdict *out,
    uint64_t *deadline_ms, struct error *err)
{
	struct large_key key = large_owner_key(version);
	struct view_reader *view = scan->keys->view;
	struct entry entry;
	enum lookup lookup;
	bool found;

	*out = VERDICT_GARBAGE;
	buffer_clear(&scan->owner, SIZE_MAX);
	if (key_reader_ask(scan->keys, ELEMENTS_DATABASE, large_key_slice(&key),
		&entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	buffer_append_slice(&scan->owner, entry.value);
	if (is_imported(view, buffer_slice(&scan->owner))) {
		*out = VERDICT_FOREIGN;
		return STATUS_OK;
	}
	if (view_reader_find(view, buffer_slice(&scan->owner), &entry, &lookup,
		err) != STATUS_OK)
		return err->code;
	if (lookup != LOOKUP_FOUND || entry.kind != ENTRY_PUT ||
	    !value_type_has_header(entry.type) ||
	    large_version(entry.value) != version)
		return STATUS_OK;
	*deadline_ms = entry.deadline_ms;
	*out = entry_is_expired(&entry, view_reader_now_ms(view))
	    ? check_expired(scan, &entry)
	    : VERDICT_OWNED;
	if (*out == VERDICT_EXPIRED &&
	    view_reader_is_foreign(view, buffer_slice(&scan->owner)))
		*out = VERDICT_FOREIGN;
	return STATUS_OK;
}

/*
 * Puts the numbers of the version's entries into scan->entries. Returns false
 * if they are too many or too large, or cannot be read.
 */
static bool
list_entries(struct garbage_scan *scan, uint64_t version)
{
	static const struct view_scan_limits limits = {
	    .entries_max = LISTED_ENTRIES_MAX,
	    .bytes_max = LISTED_BYTES_MAX,
	    .steps_max = STEPS_MAX};
	struct large_key start = large_bucket_key(version, 0);
	struct large_key end = large_owner_key(version + 1);
	const struct key_range range = {
	    large_key_slice(&start), large_key_slice(&end)};
	struct view_scan_page page = {0};
	struct view_scan *entries;
	struct error ignored;
	bool is_complete;
	size_t bytes = 0;

	if (key_reader_scan(scan->keys, ELEMENTS_DATABASE, &range, &entries,
		&ignored) != STATUS_OK)
		return false;
	is_complete =
	    view_scan_read(entries, &limits, &page, &ignored) == STATUS_OK &&
	    page.is_end;
	for (size_t i = 0; is_complete && i < page.count; i++) {
		struct slice key = key_reader_strip(
		    scan->keys, ELEMENTS_DATABASE, page.entries[i].key);
		uint32_t number;

		bytes += page.entries[i].value.size;
		if (large_bucket_take(key, &number))
			u32_append(&scan->entries, number);
	}
	view_scan_close(entries);
	return is_complete && bytes <= LISTED_BYTES_MAX;
}

static void
add_collect(struct garbage_round *round, const struct collection *collection)
{
	struct command command = {.op = COMMAND_ELEMENTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(COLLECT_KEY),
	    .delta = LARGE_RULES};
	struct buffer mutation = {0};

	elements_collect(&mutation, collection);
	command.value = buffer_slice(&mutation);
	CHECK(batch_builder_add(&round->writes, &command));
	buffer_deinit(&mutation);
}

/*
 * Deletes the metadata entry of an expired key. DELETE would skip it as absent;
 * a PUT whose deadline has passed writes the tombstone.
 */
static bool
add_purge(const struct garbage_scan *scan, struct garbage_round *round)
{
	struct key_spaces spaces = view_reader_spaces(scan->keys->view);
	struct slice stored = buffer_slice(&scan->owner);
	int database = key_space_database(&spaces, stored);
	struct command command = {.op = COMMAND_PUT,
	    .flags = COMMAND_IF_ABSENT | COMMAND_EXPIRY_ABSOLUTE};

	if (database < 0 || database > (int)SYSTEM_DATABASE)
		return false;
	command.database = (uint8_t)database;
	command.key = key_space_strip(&spaces, command.database, stored);
	return batch_builder_add(&round->writes, &command);
}

/* A deleted value may have two due times, and is counted for the first. */
static void
count_collected(
    struct garbage_scan *scan, uint64_t version, struct garbage_round *round)
{
	struct slice rest = buffer_slice(&scan->collected);
	uint64_t other;

	/* An earlier round has deleted the owner entry. */
	if (buffer_size(&scan->owner) == 0)
		return;
	while (u64_take(&rest, &other))
		if (other == version)
			return;
	u64_append(&scan->collected, version);
	round->collected_count++;
}

static void
add_deletion(struct garbage_scan *scan, struct collection collection,
    struct garbage_round *round)
{
	const size_t bytes_max = COLLECTION_BUCKETS_MAX * sizeof(uint32_t);
	struct slice rest = SLICE_EMPTY;

	buffer_clear(&scan->entries, SIZE_MAX);
	collection.has_all = !list_entries(scan, collection.version);
	if (!collection.has_all)
		rest = buffer_slice(&scan->entries);
	round->range_count += collection.has_all;
	round->entry_count += (unsigned)(rest.size / sizeof(uint32_t));
	count_collected(scan, collection.version, round);
	while (rest.size > bytes_max) {
		CHECK(bytes_take(&rest, bytes_max, &collection.buckets));
		add_collect(round, &collection);
	}
	collection.buckets = rest;
	collection.is_last = true;
	add_collect(round, &collection);
	batch_builder_end_group(&round->writes);
}

/* Adds what the value with this entry in the list of due times needs. */
static void
check_value(
    struct garbage_scan *scan, struct slice key, struct garbage_round *round)
{
	struct collection collection = {0};
	uint64_t deadline_ms = 0;
	enum verdict verdict;
	struct error ignored;

	if (!large_due_take(key, &collection.due_ms, &collection.version))
		return;
	round->checked_count++;
	if (check_owner(scan, collection.version, &verdict, &deadline_ms,
		&ignored) != STATUS_OK ||
	    (verdict == VERDICT_EXPIRED && !add_purge(scan, round)))
		verdict = VERDICT_HELD;
	if (verdict == VERDICT_GARBAGE || verdict == VERDICT_EXPIRED) {
		add_deletion(scan, collection, round);
		return;
	}
	round->kept_count++;
	round->has_leftovers |= verdict == VERDICT_HELD;
	/* COLLECT gives a value in use a new due time, at most its deadline. */
	if (verdict == VERDICT_OWNED &&
	    (collection.due_ms <= view_reader_now_ms(scan->keys->view) ||
		(deadline_ms != 0 &&
		    collection.due_ms > large_due_ms(deadline_ms, true)))) {
		add_collect(round, &collection);
		batch_builder_end_group(&round->writes);
	}
}

static bool
is_round_full(const struct garbage_round *round, uint64_t end_ms)
{
	return round->entry_count >= ROUND_ENTRIES_MAX ||
	    round->range_count >= ROUND_RANGES_MAX ||
	    batch_builder_commands_bytes(&round->writes) >= ROUND_BYTES_MAX ||
	    clock_monotonic_ms(&clock_system) >= end_ms;
}

/* Checks the values of a page while the round has room; returns how many. */
static size_t
check_page(struct garbage_scan *scan, const struct view_scan_page *page,
    struct garbage_round *round)
{
	uint64_t end_ms = clock_monotonic_ms(&clock_system) + ROUND_MS_MAX;
	size_t done = 0;

	buffer_clear(&scan->collected, SIZE_MAX);
	while (done < page->count && !is_round_full(round, end_ms))
		check_value(scan,
		    key_reader_strip(scan->keys, ELEMENTS_DATABASE,
			page->entries[done++].key),
		    round);
	return done;
}

void
garbage_scan_run(struct garbage_scan *scan, struct garbage_pass *pass,
    struct garbage_round *round)
{
	static const struct view_scan_limits limits = {
	    .entries_max = ROUND_VALUES_MAX,
	    .bytes_max = SIZE_MAX,
	    .steps_max = STEPS_MAX,
	    .keys_only = true};
	struct large_key first = large_due_key(pass->from_ms, 0);
	struct large_key end = large_due_key(pass->end_ms, 0);
	struct key_range range = {
	    large_key_slice(&first), large_key_slice(&end)};
	struct view_scan_page page = {0};
	struct view_scan *due = NULL;
	struct buffer cursor = {0};
	struct error ignored;

	if (buffer_size(&pass->cursor) > 0)
		range.start = buffer_slice(&pass->cursor);
	if (key_reader_scan(scan->keys, ELEMENTS_DATABASE, &range, &due,
		&ignored) == STATUS_OK &&
	    view_scan_read(due, &limits, &page, &ignored) == STATUS_OK) {
		size_t done = check_page(scan, &page, round);

		if (done < page.count || !page.is_end)
			buffer_append_slice(&cursor,
			    key_reader_strip(scan->keys, ELEMENTS_DATABASE,
				done < page.count ? page.entries[done].key
						  : view_scan_resume_key(due)));
	} else {
		round->has_leftovers = true;
	}
	view_scan_close(due);
	buffer_deinit(&pass->cursor);
	pass->cursor = cursor;
}
