#include "common/engine/reader/tcp_reader.h"

#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/reader/node_cache.h"

/* What one run of a scan copies at most, but for one entry. */
#define PAGE_BYTES_MAX (16u << 20)

inline struct tcp_entry
tcp_reader_entry(const struct key_reader *reader, const struct entry *entry)
{
	struct tcp_entry out = {.key = entry->key,
	    .value = entry->value,
	    .sequence = entry->sequence,
	    .type = entry->type};

	if (UNLIKELY(entry->deadline_ms != 0)) {
		uint64_t now_ms = view_reader_shown_ms(reader->view);

		out.deadline_ms = entry->deadline_ms;
		out.ttl_ms = entry->deadline_ms > now_ms
		    ? entry->deadline_ms - now_ms
		    : 1;
	}
	return out;
}

static enum status
failed(struct key_reader *reader, const struct error *err)
{
	if (err->code != STATUS_COLD)
		reader->failure = err->code;
	reader->unreadable_count += key_reader_is_unreadable(err->code);
	return err->code;
}

static enum status
reader_get(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	struct key_reader *reader = context;
	struct entry entry;

	if (key_reader_get(reader, database, key, &entry, found, err) !=
	    STATUS_OK)
		return failed(reader, err);
	if (*found)
		*out = tcp_reader_entry(reader, &entry);
	return STATUS_OK;
}

static enum status
reader_ask(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	struct key_reader *reader = context;
	struct entry entry;

	if (UNLIKELY(key_reader_ask(reader, database, key, &entry, found,
			 err) != STATUS_OK))
		return failed(reader, err);
	if (LIKELY(*found))
		*out = tcp_reader_entry(reader, &entry);
	return STATUS_OK;
}

static void
reader_skip_strings(void *context, bool skips)
{
	const struct key_reader *reader = context;

	view_reader_skip_strings(reader->view, skips);
}

static void
reader_select_part(void *context, const struct string_part *part)
{
	const struct key_reader *reader = context;

	view_reader_select_part(reader->view, part);
}

static void
reader_prefetch(
    void *context, unsigned database, const struct slice *keys, size_t count)
{
	struct key_reader *reader = context;

	key_reader_prefetch(reader, database, keys, count);
}

/* Where another scan goes on behind this one. */
static void
append_resume(const struct key_reader *reader, unsigned database,
    const struct view_scan *scan, struct buffer *resume)
{
	buffer_append_slice(resume,
	    key_reader_strip(reader, database, view_scan_resume_key(scan)));
}

/*
 * The readers of a sparse hash may start over after a wait for the disk, like
 * those of lookups. So their scan fails where it is cold, and is no progress.
 */
static enum status
read_elements(struct key_reader *reader, struct view_scan *scan,
    const struct view_scan_limits *limits, struct view_scan_page *out,
    struct error *err)
{
	struct table_misses *misses = view_reader_defer(reader->view, NULL);
	enum status status;
	bool had_moved;
	bool was_new;

	(void)view_reader_defer(reader->view, misses);
	if (misses == NULL)
		return view_scan_read(scan, limits, out, err);
	had_moved = misses->has_moved;
	was_new = misses->is_new;
	misses->is_new = false;
	status = view_scan_read(scan, limits, out, err);
	if (status == STATUS_OK && misses->is_new && !out->is_end)
		status =
		    error_set(err, STATUS_COLD, "the data is not in memory");
	misses->has_moved = had_moved;
	misses->is_new |= was_new;
	return status;
}

/* A request that advances between its waits for the disk may wait again. */
static void
report_progress(struct key_reader *reader)
{
	struct table_misses *misses = view_reader_misses(reader->view);

	if (misses != NULL && misses->is_new)
		misses->has_moved = true;
}

static enum status
reader_scan(void *context, const struct tcp_range *range,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, struct buffer *resume, bool *is_end, struct error *err)
{
	struct key_reader *reader = context;
	struct view_scan_limits limits = {
	    .entries_max = range->entries_max,
	    .bytes_max = range->bytes_max < PAGE_BYTES_MAX ? range->bytes_max
							   : PAGE_BYTES_MAX,
	    .steps_max = range->steps_max,
	    .keys_only = range->keys_only,
	};
	struct key_range keys = {range->start, range->end};
	struct view_scan_page page;
	struct view_scan *scan;

	if (key_reader_scan(reader, range->database, &keys, &scan, err) !=
	    STATUS_OK)
		return failed(reader, err);
	if (range->is_reverse)
		view_scan_reverse(scan);
	if ((range->database == ELEMENTS_DATABASE
		    ? read_elements(reader, scan, &limits, &page, err)
		    : view_scan_read(scan, &limits, &page, err)) != STATUS_OK) {
		view_scan_close(scan);
		return failed(reader, err);
	}
	if (UNLIKELY(range->has_advanced) && page.count == 0 && !page.is_end)
		report_progress(reader);
	for (size_t i = 0; i < page.count; i++) {
		struct tcp_entry entry =
		    tcp_reader_entry(reader, &page.entries[i]);

		entry.key =
		    key_reader_strip(reader, range->database, entry.key);
		on_entry(visitor, &entry);
	}
	*is_end = page.is_end;
	if (!page.is_end)
		append_resume(reader, range->database, scan, resume);
	view_scan_close(scan);
	return STATUS_OK;
}

static enum status
reader_count(void *context, const struct tcp_range *range,
    struct key_count *count, struct buffer *resume, bool *is_end,
    struct error *err)
{
	struct key_reader *reader = context;
	struct key_range keys = {range->start, range->end};
	struct view_scan *scan;

	if (key_reader_scan(reader, range->database, &keys, &scan, err) !=
	    STATUS_OK)
		return failed(reader, err);
	if (view_scan_count(scan, range->steps_max, count, is_end, err) !=
	    STATUS_OK) {
		view_scan_close(scan);
		return failed(reader, err);
	}
	if (!*is_end)
		append_resume(reader, range->database, scan, resume);
	view_scan_close(scan);
	return STATUS_OK;
}

static bool
reader_random_key(
    void *context, unsigned database, uint64_t random, struct buffer *out)
{
	return key_reader_random_key(context, database, random, out);
}

static void
reader_estimate(void *context, unsigned database, size_t count,
    struct key_estimate *estimate)
{
	struct key_reader *reader = context;

	key_reader_estimate(reader, database, count, estimate);
}

static struct tcp_time
reader_time(void *context)
{
	const struct key_reader *reader = context;

	return (struct tcp_time){view_reader_now_ms(reader->view),
	    view_reader_shown_ms(reader->view),
	    view_reader_resolves_held(reader->view)};
}

static const struct slot_table *
reader_slots(void *context)
{
	const struct key_reader *reader = context;

	return view_reader_slots(reader->view);
}

static uint32_t
reader_features(void *context)
{
	const struct key_reader *reader = context;

	return view_reader_features(reader->view);
}

static struct snapshot_position
reader_position(void *context)
{
	const struct key_reader *reader = context;

	return (struct snapshot_position){view_reader_sequence(reader->view),
	    view_reader_applied_index(reader->view)};
}

/*
 * A new control block, a restore and an installed snapshot each bring a new
 * view, in which a sequence may stand for other data.
 */
static struct node_cache *
reader_nodes(void *context)
{
	const struct key_reader *reader = context;

	return reader->nodes != NULL &&
		node_cache_enter(
		    reader->nodes, view_reader_adopted_count(reader->view))
	    ? reader->nodes
	    : NULL;
}

struct tcp_store
tcp_reader_store(struct key_reader *reader)
{
	return (struct tcp_store){
	    .context = reader,
	    .get = reader_get,
	    .ask = reader_ask,
	    .skip_strings = reader_skip_strings,
	    .select_part = reader_select_part,
	    .prefetch = reader_prefetch,
	    .scan = reader_scan,
	    .count = reader_count,
	    .random_key = reader_random_key,
	    .estimate = reader_estimate,
	    .time = reader_time,
	    .slots = reader_slots,
	    .features = reader_features,
	    .position = reader_position,
	    .nodes = reader_nodes,
	};
}
