#include "workers/indexer/index_stale.h"

#include <stdlib.h>

#include "common/codec/append.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/progress.h"
#include "workers/indexer/search/segment/segment_columns.h"
#include "workers/indexer/search/segment/segment_numbers.h"
#include "workers/indexer/search/segment/segment_records.h"
#include "common/codec/checksum.h"

/* A query waits until these are added again. */
#define TAKEN_DOCUMENTS_MAX 64U
#define PREFETCH_DISTANCE 8U
#define PROGRESS_MAX 0.99

static void
list_additions(struct index *index, const struct stored_key *keys, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!keys[i].is_indexed)
			varint_sized_append(&index->additions, keys[i].key);
}

/* Returns the number of distinct keys, which keep the order of their writes. */
static size_t
read_changes(struct slice *changes, struct stored_key *keys)
{
	uint16_t places[2 * KEY_PAGE_COUNT_MAX] = {0}; /* in `keys`, from 1 */
	const size_t mask = sizeof(places) / sizeof(places[0]) - 1;
	struct stored_key next = {0};
	size_t count = 0;

	while (count < KEY_PAGE_COUNT_MAX &&
	    varint_take(changes, &next.sequence) &&
	    varint_sized_take(changes, &next.key)) {
		size_t at = hash64(next.key) & mask;

		while (places[at] != 0 &&
		    !slice_equal(keys[places[at] - 1].key, next.key))
			at = (at + 1) & mask;
		if (places[at] == 0)
			places[at] = (uint16_t)++count;
		keys[places[at] - 1] = next;
	}
	return count;
}

/* One segment gets all keys, because not all files may fit in the pool. */
static void
find_changed(struct segment *segment, struct stored_key *keys, size_t count,
    struct error *err)
{
	struct segment_record record;

	for (size_t i = 0; i < count && segment_live_count(segment) > 0; i++) {
		if (i + PREFETCH_DISTANCE < count)
			segment_prefetch_record(
			    segment, keys[i + PREFETCH_DISTANCE].key);
		if (!segment_find_live(segment, keys[i].key, &record, err))
			continue;
		/*
		 * The key may have been read after this write, for another one.
		 */
		keys[i].is_indexed =
		    record.version.sequence >= keys[i].sequence;
		segment_set_live(segment, &record, keys[i].is_indexed);
	}
}

void
index_take_changes(struct index *index, struct error *err)
{
	struct slice rest = index_changes(index);
	struct stored_key keys[KEY_PAGE_COUNT_MAX];
	size_t count = read_changes(&rest, keys);
	size_t taken = index_changes(index).size - rest.size;

	for (size_t i = 0; i < index->segment_count; i++) {
		find_changed(index->segments[i], keys, count, err);
		progress_report_now();
	}
	if (err->code != STATUS_OK)
		return;
	list_additions(index, keys, count);
	index->shared->change_bytes -= taken;
	buffer_consume(&index->changes, taken);
	if (index->target != NULL)
		index->target->change_bytes -= taken;
	if (buffer_size(&index->changes) == 0)
		buffer_deinit(&index->changes);
}

struct comparison {
	struct key_page page;
	struct segment *segment;
	uint64_t now_ms;
};

static int
compare_with_key(const void *key, const void *stored)
{
	return slice_compare(*(const struct slice *)key,
	    ((const struct stored_key *)stored)->key);
}

static void
compare_record(
    void *context, struct slice key, const struct segment_record *record)
{
	struct comparison *comparison = context;
	struct stored_key *stored = bsearch(&key, comparison->page.keys,
	    comparison->page.count, sizeof(*stored), compare_with_key);
	/* After a crash during dissolving, two segments have the document. */
	bool is_live = stored != NULL && !stored->is_indexed &&
	    document_version_holds(
		&record->version, stored->sequence, comparison->now_ms);

	if (is_live)
		stored->is_indexed = true;
	segment_set_live(comparison->segment, record, is_live);
}

/* The estimate lacks the memtables, and takes the other ranges as empty. */
static void
estimate_progress(struct index *index, struct key_range rest)
{
	struct view_reader *view = index->shared->view;
	struct key_spaces spaces = view_reader_spaces(view);
	double done = (double)index->compared_count;
	double left = KEY_PAGE_COUNT_MAX;
	struct arena memory = {0};
	struct key_range stored;

	if (key_space_range(&spaces, index->database, &rest, &memory, &stored))
		left += (double)view_reader_key_estimate(
		    view, stored.start, stored.end);
	index->progress = PROGRESS_MAX * done / (done + left);
	arena_deinit(&memory);
}

static void
advance_range(struct index *index, struct slice resume)
{
	struct pending_range *range = &index->ranges[index->range_count - 1];

	if (resume.size > 0) {
		buffer_replace(&range->start, resume);
		estimate_progress(index,
		    (struct key_range){resume, buffer_slice(&range->end)});
		return;
	}
	index_finish_range(index);
	for (size_t i = 0; index->range_count == 0 && i < index->segment_count;
	     i++)
		index->segments[i]->is_unverified = false;
}

void
index_reconcile_page(struct index *index, struct error *err)
{
	const struct pending_range *pending =
	    &index->ranges[index->range_count - 1];
	struct key_range range = {
	    buffer_slice(&pending->start), buffer_slice(&pending->end)};
	struct comparison comparison;
	struct key_page *page = &comparison.page;

	comparison.now_ms = view_reader_now_ms(index->shared->view);
	store_source_list(index_source(index), &range, page, err);
	if (buffer_size(&page->resume) > 0)
		range.end = buffer_slice(&page->resume);
	for (size_t i = index->segment_count; i-- > 0;) {
		comparison.segment = index->segments[i];
		segment_scan_records(comparison.segment, &range, compare_record,
		    &comparison, err);
		progress_report_now();
	}
	if (err->code == STATUS_OK) {
		list_additions(index, page->keys, page->count);
		/* A page of keys of other types is progress too. */
		index->compared_count += page->count > 0 ? page->count : 1;
		advance_range(index, buffer_slice(&page->resume));
	}
	key_page_deinit(page);
}

/* Returns false if the set is empty. */
static bool
take_documents(struct index *index, struct segment *segment,
    const struct doc_set *docs, struct error *err)
{
	struct column keys = {.kind = SEGMENT_DOCUMENT_KEYS};
	struct segment_record record;
	unsigned count = 0;

	for (uint32_t doc = 0;
	     count < TAKEN_DOCUMENTS_MAX && doc_set_find(docs, &doc);
	     doc++, count++) {
		struct slice key = column_get_key(&keys, segment, doc, err);

		if (!segment_find_live(segment, key, &record, err) ||
		    record.doc != doc) {
			segment_fail(
			    segment, "a live document has no record", err);
			break;
		}
		segment_set_live(segment, &record, false);
		varint_sized_append(&index->additions, key);
	}
	column_deinit(&keys);
	return count > 0;
}

static struct doc_set *
copy_live(const struct segment *segment)
{
	struct doc_set *live = doc_set_create(segment->document_count);

	doc_set_unite(live, segment->indexed);
	doc_set_unite(live, segment->failed);
	doc_set_unite(live, segment->excluded);
	return live;
}

void
index_take_due(struct index *index, struct segment *segment, uint64_t now_ms,
    struct error *err)
{
	struct doc_set *live = copy_live(segment);
	struct doc_set *due = doc_set_create_like(live);
	uint64_t next_ms = segment_match_numbers(segment, SEGMENT_OWN_FIELD,
	    (struct order_range){segment->due_ms, now_ms}, live, due, err);

	if (!take_documents(index, segment, due, err) && err->code == STATUS_OK)
		segment->due_ms = next_ms;
	doc_set_release(due);
	doc_set_release(live);
}

void
index_take_live(struct index *index, struct segment *segment, struct error *err)
{
	struct doc_set *live = copy_live(segment);

	(void)take_documents(index, segment, live, err);
	doc_set_release(live);
}
