/* Reads of the overlay: the scripts' own writes first, then the snapshot. */
#include "common/engine/lsm/record/live_entry.h"
#include "common/engine/types/large.h"
#include "frontend/core/store/exact_counts.h"
#include "workers/script/overlay_private.h"
#include "workers/script/script_watchdog.h"

/* Beyond this ratio, RANDOMKEY neglects the keys that its script has added. */
#define SCANNED_PER_WRITTEN_KEY_MAX 64U

/* A page of a scan: the snapshot's keys, merged with the written ones. */
struct page {
	struct overlay *overlay;
	unsigned database;
	void (*on_entry)(void *visitor, const struct tcp_entry *entry);
	void *visitor;
	uint64_t count;
};

/* Returns false if the written key is deleted or has expired. */
static bool
read_written(const struct overlay *overlay, const struct overlay_key *key,
    struct tcp_entry *out)
{
	const struct entry entry = {.kind = ENTRY_PUT,
	    .type = key->type,
	    .value = overlay_key_value(key),
	    .deadline_ms = key->deadline_ms};
	const struct large *head =
	    key->is_held ? held_value_head(key->cell) : NULL;
	bool expires = key->deadline_ms != 0;

	*out = (struct tcp_entry){.key = key->name,
	    .value = entry.value,
	    .type = key->type,
	    .deadline_ms = key->deadline_ms,
	    .ttl_ms = expires ? overlay_ttl_ms(overlay, key->deadline_ms) : 0};
	if (head != NULL && large_has_deadlines(head) &&
	    key->database < SYSTEM_DATABASE &&
	    large_fields_are_expired(head, overlay->now_ms))
		return false;
	return key->is_present &&
	    (key->database < SYSTEM_DATABASE
		    ? entry_is_live(&entry, overlay->now_ms)
		    : !entry_is_expired(&entry, overlay->now_ms));
}

/*
 * A read of a part needs no record: every change of a collection also writes
 * its metadata entry, which the script has read before.
 */
static enum status
get_part(struct overlay *overlay, struct slice name, struct tcp_entry *out,
    bool *found, struct error *err)
{
	const struct tcp_store *snapshot = &overlay->snapshot;
	const struct overlay_key *key =
	    overlay_find(overlay, ELEMENTS_DATABASE, name);

	if (key == NULL)
		return snapshot->get(snapshot->context, ELEMENTS_DATABASE, name,
		    out, found, err);
	*found = read_written(overlay, key, out);
	return STATUS_OK;
}

enum status
overlay_get_used(struct overlay *overlay, struct overlay_key *key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	const struct tcp_store *snapshot = &overlay->snapshot;

	if (key->is_written) {
		*found = read_written(overlay, key, out);
		return STATUS_OK;
	}
	if (snapshot->get(snapshot->context, key->database, key->name, out,
		found, err) != STATUS_OK)
		return err->code;
	key->is_checked = true;
	key->was_large = *found && value_type_has_header(out->type) &&
	    large_version(out->value) != 0;
	key->sequence = *found ? out->sequence : 0;
	key->deadline_ms = *found ? out->deadline_ms : 0;
	return STATUS_OK;
}

void
overlay_read_directly(struct overlay *overlay)
{
	overlay->reads_directly = true;
}

enum status
overlay_get(struct overlay *overlay, unsigned database, struct slice name,
    struct tcp_entry *out, bool *found, struct error *err)
{
	struct overlay_key *key;

	if (database == ELEMENTS_DATABASE)
		return get_part(overlay, name, out, found, err);
	if (overlay->reads_directly)
		return overlay->snapshot.get(
		    overlay->snapshot.context, database, name, out, found, err);
	if (overlay_check_size(overlay, 0, err) != STATUS_OK)
		return err->code;
	key = overlay_use(overlay, database, name);
	overlay_encode(overlay, key);
	return overlay_get_used(overlay, key, out, found, err);
}

static enum status
reads_get(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	bool has_prefix =
	    database != 0 || key_mark_size(key) >= KEY_MARK_BYTES_MAX;

	/* No such key can exist, and a commit could not check it. */
	*found = false;
	if (key.size > DATABASE_KEY_BYTES_MAX && has_prefix)
		return STATUS_OK;
	return overlay_get(context, database, key, out, found, err);
}

static void
add_to_page(struct page *page, const struct tcp_entry *entry)
{
	page->count++;
	if (page->on_entry != NULL)
		page->on_entry(page->visitor, entry);
}

static void
on_snapshot_entry(void *context, const struct tcp_entry *entry)
{
	struct page *page = context;
	const struct overlay_key *key =
	    overlay_find(page->overlay, page->database, entry->key);
	bool is_hidden = key != NULL
	    ? key->is_written
	    : overlay_is_flushed(page->overlay, page->database, entry->key);

	if (is_hidden)
		return;
	overlay_ranges_note_key(page->overlay, page->database, entry);
	add_to_page(page, entry);
}

static void
on_written_key(void *context, const struct overlay_key *key)
{
	struct page *page = context;
	struct tcp_entry entry;

	overlay_encode(page->overlay, key);
	if (read_written(page->overlay, key, &entry))
		add_to_page(page, &entry);
}

/* Visits a page of the snapshot, then the written keys in the same range. */
static enum status
read_page(struct page *page, const struct tcp_range *range,
    struct buffer *resume, bool *is_end, struct error *err)
{
	const struct tcp_store *snapshot = &page->overlay->snapshot;
	struct key_range covered = {range->start, range->end};

	if (snapshot->scan(snapshot->context, range, on_snapshot_entry, page,
		resume, is_end, err) != STATUS_OK)
		return err->code;
	if (!*is_end && range->is_reverse)
		covered.start = buffer_slice(resume);
	else if (!*is_end)
		covered.end = buffer_slice(resume);
	/* Parts need no record, as in get_part(). */
	if (page->database != ELEMENTS_DATABASE)
		overlay_ranges_add(page->overlay, page->database, &covered);
	overlay_index_visit(
	    page->overlay, page->database, &covered, on_written_key, page);
	return STATUS_OK;
}

static enum status
reads_scan(void *context, const struct tcp_range *range,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, struct buffer *resume, bool *is_end, struct error *err)
{
	struct page page = {.overlay = context,
	    .database = range->database,
	    .on_entry = on_entry,
	    .visitor = visitor};

	return read_page(&page, range, resume, is_end, err);
}

static enum status
reads_count(void *context, const struct tcp_range *range,
    struct key_count *count, struct buffer *resume, bool *is_end,
    struct error *err)
{
	struct page page = {.overlay = context, .database = range->database};
	struct tcp_range keys = *range;

	keys.keys_only = true;
	if (read_page(&page, &keys, resume, is_end, err) != STATUS_OK)
		return err->code;
	count->keys += page.count;
	return STATUS_OK;
}

/* The snapshot's count, corrected by the written keys. */
struct correction {
	struct overlay *overlay;
	uint64_t keys;
	bool has_failed;
};

static void
correct_count(void *context, const struct overlay_key *key)
{
	struct correction *correction = context;
	const struct tcp_store *snapshot = &correction->overlay->snapshot;
	struct tcp_entry entry;
	struct error ignored;
	bool found = false;

	correction->has_failed |=
	    snapshot->get(snapshot->context, key->database, key->name, &entry,
		&found, &ignored) != STATUS_OK;
	correction->keys -= found;
	overlay_encode(correction->overlay, key);
	correction->keys += read_written(correction->overlay, key, &entry);
}

static bool
reads_size(void *context, unsigned database, uint64_t *keys)
{
	struct overlay *overlay = context;
	struct correction correction = {.overlay = overlay};
	const struct key_range all = {0};
	struct key_count count;
	bool has_counted;

	if (overlay->snapshot.exact_counts == NULL || overlay->range_count > 0)
		return false;
	/* Otherwise no script could ever count a very large database. */
	script_watchdog_set_suspended(true);
	has_counted = exact_counts_update(
	    overlay->snapshot.exact_counts, database, NULL, &count);
	script_watchdog_set_suspended(false);
	if (!has_counted)
		return false;
	correction.keys = count.keys;
	overlay_ranges_add(overlay, database, &all);
	overlay_index_visit(
	    overlay, database, &all, correct_count, &correction);
	*keys = correction.keys;
	return !correction.has_failed;
}

static void
count_present_key(void *count, const struct overlay_key *key)
{
	*(uint64_t *)count += key->is_present;
}

/* Samples lack the script's new keys, so a scan has to choose among many. */
static bool
reads_random_key(
    void *context, unsigned database, uint64_t random, struct buffer *out)
{
	struct overlay *overlay = context;
	const struct tcp_store *snapshot = &overlay->snapshot;
	struct key_estimate stored = {0};
	uint64_t written_count = 0;

	overlay_index_visit(overlay, database, &(struct key_range){0},
	    count_present_key, &written_count);
	if (written_count > 0) {
		snapshot->estimate(snapshot->context, database, 0, &stored);
		if (stored.entries <=
		    SCANNED_PER_WRITTEN_KEY_MAX * written_count)
			return true;
	}
	return snapshot->random_key(snapshot->context, database, random, out);
}

/* After a range deletion samples of the snapshot would be wrong. */
static void
reads_estimate(void *context, unsigned database, size_t count,
    struct key_estimate *estimate)
{
	const struct overlay *overlay = context;
	const struct tcp_store *snapshot = &overlay->snapshot;

	if (overlay->range_count == 0)
		snapshot->estimate(
		    snapshot->context, database, count, estimate);
}

static struct tcp_time
reads_time(void *context)
{
	const struct overlay *overlay = context;

	return (struct tcp_time){overlay->now_ms, overlay->shown_ms,
	    overlay->snapshot.time(overlay->snapshot.context).resolves_held};
}

static const struct slot_table *
reads_slots(void *context)
{
	const struct overlay *overlay = context;

	return tcp_store_slots(&overlay->snapshot);
}

static uint32_t
reads_features(void *context)
{
	const struct overlay *overlay = context;

	return tcp_store_features(&overlay->snapshot);
}

static void
reads_select_part(void *context, const struct string_part *part)
{
	const struct overlay *overlay = context;

	tcp_store_select_part(&overlay->snapshot, part);
}

struct tcp_store
overlay_reads(struct overlay *overlay)
{
	return (struct tcp_store){
	    .context = overlay,
	    .get = reads_get,
	    .ask = reads_get,
	    .select_part = reads_select_part,
	    .scan = reads_scan,
	    .count = reads_count,
	    .size = reads_size,
	    .random_key = reads_random_key,
	    .estimate = reads_estimate,
	    .time = reads_time,
	    .slots = reads_slots,
	    .features = reads_features,
	};
}

/* Reads that stay out of the read set */

static enum status
get_unchecked(void *context, unsigned database, struct slice name,
    struct tcp_entry *out, bool *found, struct error *err)
{
	struct overlay *overlay = context;
	const struct tcp_store *snapshot = &overlay->snapshot;
	const struct overlay_key *key = overlay_find(overlay, database, name);

	if (key != NULL && key->is_written)
		return overlay_get(overlay, database, name, out, found, err);
	return snapshot->get(
	    snapshot->context, database, name, out, found, err);
}

struct tcp_store
overlay_unchecked_reads(struct overlay *overlay)
{
	return (struct tcp_store){
	    .context = overlay, .get = get_unchecked, .ask = get_unchecked};
}
