#include "workers/exporter/stream_search.h"

#include "common/engine/command/features.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/value_view.h"
#include "workers/exporter/group_stats.h"
#include "common/engine/apply/store_format.h"

#define STEP_MS 250u

/*
 * After a pass, the search pauses for a multiple of the time that the pass
 * took. Only the pause before an incremental pass is limited, so that the
 * search keeps up with the writes.
 */
#define PAUSE_FACTOR 50u
#define PAUSE_MS_MAX 5000u

void
stream_search_deinit(struct stream_search *search)
{
	name_table_deinit(&search->streams);
	buffer_deinit(&search->cursor);
}

/* Adds the stream with this stored key, if it has groups. */
static enum status
check_stream(struct stream_search *search, struct key_reader *keys,
    struct slice stored, struct error *err)
{
	const struct key_spaces spaces = view_reader_spaces(keys->view);
	int database = key_space_database(&spaces, stored);
	struct value_tree stream;
	enum status status;
	struct slice key;

	if (database < 0)
		return STATUS_OK;
	key = key_space_strip(&spaces, (unsigned)database, stored);
	if (name_table_find(&search->streams, (unsigned)database, key) != NULL)
		return STATUS_OK;
	status = value_tree_load(keys, (unsigned)database, key, &stream, err);
	if (stream.tree.record_count > 0) {
		if (search->streams.count < GROUP_STATS_MAX)
			(void)name_table_add(&search->streams,
			    (unsigned)database, key, sizeof(struct named));
		else
			search->has_overflow = true;
	}
	value_tree_close(&stream);
	return status;
}

static enum status
search_page(struct stream_search *search, struct key_reader *keys,
    struct view_scan *scan, bool *is_end, struct error *err)
{
	static const struct view_scan_limits limits = {.entries_max = 256,
	    .bytes_max = SIZE_MAX,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .keys_only = true};
	struct view_scan_page page;

	if (view_scan_read(scan, &limits, &page, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < page.count; i++)
		if (type_layout(page.entries[i].type)->has_records &&
		    check_stream(search, keys, page.entries[i].key, err) !=
			STATUS_OK)
			return err->code;
	*is_end = page.is_end;
	buffer_replace(&search->cursor, view_scan_resume_key(scan));
	return STATUS_OK;
}

/* Scans the databases of clients, which precede the system database. */
static enum status
continue_pass(struct stream_search *search, struct key_reader *keys,
    bool *is_end, struct error *err)
{
	const struct key_spaces spaces = view_reader_spaces(keys->view);
	uint64_t end_ms = clock_monotonic_ms(&clock_system) + STEP_MS;
	struct key_range system = {0};
	struct arena memory = {0};
	struct view_scan *scan;
	enum status status;

	(void)key_space_range(
	    &spaces, SYSTEM_DATABASE, &(struct key_range){0}, &memory, &system);
	status = view_reader_scan(keys->view, buffer_slice(&search->cursor),
	    system.start, &scan, err);
	arena_deinit(&memory);
	if (status != STATUS_OK)
		return status;
	view_scan_since(scan, search->searched_sequence);
	view_scan_hide_foreign(scan, view_reader_slots(keys->view), &spaces);
	do {
		status = search_page(search, keys, scan, is_end, err);
	} while (status == STATUS_OK && !*is_end &&
	    clock_monotonic_ms(&clock_system) < end_ms);
	view_scan_close(scan);
	return status;
}

static void
end_pass(struct stream_search *search, uint64_t now_ms)
{
	uint64_t pause_ms = PAUSE_FACTOR * search->pass_ms;

	if (!search->is_searched)
		search->next_full_pass_ms = now_ms + pause_ms;
	search->next_pass_ms =
	    now_ms + (pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX);
	search->searched_sequence = search->pass_sequence;
	search->is_searched = true;
	search->is_running = false;
}

/* Makes the next pass a full one, and begins it without a pause. */
static void
restart_search(struct stream_search *search)
{
	search->has_overflow = false;
	search->is_searched = false;
	search->is_running = false;
	search->searched_sequence = 0;
	search->next_pass_ms = 0;
}

/* The store's last key lists its features. */
static enum status
find_features(struct view_reader *view, uint32_t *out, struct error *err)
{
	const struct key_spaces spaces = view_reader_spaces(view);
	enum lookup found = LOOKUP_ABSENT;
	struct store_format format = {0};
	uint8_t key[LAST_KEY_BYTES_MAX];
	struct entry entry;

	if (spaces.mark_bytes > 0 &&
	    view_reader_get(view,
		slice_of(key, key_spaces_last_key(&spaces, key)), &entry,
		&found, err) != STATUS_OK)
		return err->code;
	if (found == LOOKUP_FOUND)
		store_format_learn(&format, entry.value);
	*out = format.features;
	return STATUS_OK;
}

enum status
stream_search_step(
    struct stream_search *search, struct key_reader *keys, struct error *err)
{
	uint64_t incarnation = view_reader_describe(keys->view)->incarnation;
	const struct slot_table *slots = view_reader_slots(keys->view);
	uint64_t slots_version = slots != NULL && slots->stores_foreign_keys
	    ? view_reader_shards_version(keys->view)
	    : 0;
	uint64_t began_ms = clock_monotonic_ms(&clock_system);
	uint32_t features = 0;
	uint64_t now_ms;
	bool is_end = true;

	/*
	 * A new storaged may have a store that was copied from a peer, and a
	 * new slot table may reveal streams that were hidden.
	 */
	if (incarnation != search->incarnation ||
	    slots_version != search->slots_version ||
	    (search->has_overflow && search->is_searched &&
		search->streams.count < GROUP_STATS_MAX &&
		began_ms >= search->next_full_pass_ms))
		restart_search(search);
	search->incarnation = incarnation;
	search->slots_version = slots_version;
	if (!search->is_running) {
		if (began_ms < search->next_pass_ms)
			return STATUS_OK;
		search->is_running = true;
		search->pass_sequence = view_reader_sequence(keys->view);
		search->pass_ms = 0;
		buffer_clear(&search->cursor, SIZE_MAX);
	}
	if (find_features(keys->view, &features, err) != STATUS_OK ||
	    ((features & FEATURE_GROUPS) != 0 &&
		search->pass_sequence != search->searched_sequence &&
		continue_pass(search, keys, &is_end, err) != STATUS_OK))
		return err->code;
	now_ms = clock_monotonic_ms(&clock_system);
	search->pass_ms += now_ms - began_ms;
	if (is_end)
		end_pass(search, now_ms);
	return STATUS_OK;
}

bool
stream_search_is_complete(const struct stream_search *search)
{
	return search->is_searched && !search->has_overflow;
}
