#include "workers/indexer/search/segment/segment_records.h"

#include "common/base/arithmetic.h"
#include "common/base/text.h"

/* Only this much of the least and greatest keys is kept in memory. */
#define BOUND_BYTES 64U

static struct slice
start_of(struct slice key, size_t size)
{
	return slice_of(key.data, u64_min(key.size, size));
}

/*
 * The longest keys do not fit in a name. Their last bytes, the tail, are in the
 * record, so an entry may have the records of several keys.
 */
static struct entry_name
name_of(struct slice key)
{
	return (struct entry_name){.kind = SEGMENT_RECORDS,
	    .suffix = start_of(key, ENTRY_SUFFIX_BYTES_MAX)};
}

static bool
take_record(const struct segment *segment, struct slice *list,
    struct slice *tail, struct segment_record *out)
{
	uint64_t words;
	uint16_t doc;

	if (!u16_take(list, &doc) || doc >= segment->document_count ||
	    !varint_take(list, &words))
		return false;
	out->doc = doc;
	out->word_count = (uint32_t)(words >> 2);
	out->is_excluded = (words & 2) != 0;
	out->is_failed = (words & 1) != 0;
	return varint_take(list, &out->version.sequence) &&
	    varint_take(list, &out->version.since_ms) &&
	    varint_take(list, &out->version.due_ms) &&
	    varint_sized_take(list, tail);
}

/* Returns the bytes of the key's record in its entry's list; none if absent. */
static struct slice
find_record(const struct segment *segment, struct slice list, struct slice key,
    struct segment_record *out)
{
	struct slice wanted = text_behind(key, name_of(key).suffix.size);
	struct slice rest = list;
	struct slice tail;

	for (; take_record(segment, &rest, &tail, out); list = rest)
		if (slice_equal(tail, wanted))
			return slice_of(list.data, list.size - rest.size);
	return SLICE_EMPTY;
}

static void
remove_record(struct segment *segment, struct slice key)
{
	struct entry_name name = name_of(key);
	struct map_entry *entry = entry_map_find(&segment->records, &name);
	struct segment_record record;
	struct slice old;
	size_t at;

	if (entry == NULL)
		return;
	old = find_record(segment, map_entry_list(entry), key, &record);
	if (old.size == 0)
		return;
	at = (size_t)(old.data - entry->data);
	entry->size -= (uint32_t)old.size;
	memmove(entry->data + at, old.data + old.size, entry->size - at);
}

static bool
is_before_all(const struct segment *segment, struct slice key)
{
	return slice_compare(key, buffer_slice(&segment->first_key)) < 0;
}

static bool
is_after_all(const struct segment *segment, struct slice key)
{
	return slice_compare(start_of(key, BOUND_BYTES),
		   buffer_slice(&segment->last_key)) > 0;
}

void
segment_add_record(struct segment *segment, struct slice key,
    const struct segment_record *record)
{
	struct entry_name name = name_of(key);
	struct slice tail = text_behind(key, name.suffix.size);
	uint64_t numbers[] = {(uint64_t)record->word_count << 2 |
		(uint64_t)record->is_excluded << 1 | record->is_failed,
	    record->version.sequence, record->version.since_ms,
	    record->version.due_ms, tail.size};
	uint8_t bytes[POSTING_BYTES + 5 * VARINT_BYTES_MAX + ENTRY_HEAD_BYTES];
	size_t size = POSTING_BYTES;

	if (segment->records.count == 0 || is_before_all(segment, key))
		buffer_replace(&segment->first_key, start_of(key, BOUND_BYTES));
	if (is_after_all(segment, key))
		buffer_replace(&segment->last_key, start_of(key, BOUND_BYTES));
	u16_store(bytes, (uint16_t)record->doc);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		size += varint_store(bytes + size, numbers[i]);
	for (size_t i = 0; i < tail.size; i++)
		bytes[size++] = tail.data[i];
	remove_record(segment, key);
	memcpy(segment_append(segment, &name, size), bytes, size);
}

bool
segment_find_live(struct segment *segment, struct slice key,
    struct segment_record *out, struct error *err)
{
	struct entry_name name = name_of(key);

	return !is_after_all(segment, key) && !is_before_all(segment, key) &&
	    find_record(segment, segment_get(segment, &name, err), key, out)
		.size > 0 &&
	    segment_is_live(segment, out->doc);
}

void
segment_prefetch_record(struct segment *segment, struct slice key)
{
	struct entry_name name = name_of(key);

	segment_prefetch(segment, &name);
}

struct record_scan {
	const struct segment *segment;
	const struct key_range *range;
	segment_record_visitor *visit;
	void *context;
	struct buffer long_key;
};

static bool
visit_entry(void *context, struct slice suffix, struct slice list)
{
	struct record_scan *scan = context;
	struct segment_record record;
	struct slice tail;

	if (!key_is_before_end(suffix, scan->range->end))
		return false;
	while (take_record(scan->segment, &list, &tail, &record)) {
		struct slice key = suffix;

		if (suffix.size == ENTRY_SUFFIX_BYTES_MAX) {
			buffer_replace(&scan->long_key, suffix);
			buffer_append_slice(&scan->long_key, tail);
			key = buffer_slice(&scan->long_key);
			if (slice_compare(key, scan->range->start) < 0 ||
			    !key_is_before_end(key, scan->range->end))
				continue;
		}
		scan->visit(scan->context, key, &record);
	}
	return true;
}

void
segment_scan_records(struct segment *segment, const struct key_range *range,
    segment_record_visitor *visit, void *context, struct error *err)
{
	struct record_scan scan = {segment, range, visit, context, {0}};
	struct entry_name first = name_of(range->start);

	if (is_after_all(segment, range->start) ||
	    !key_is_before_end(buffer_slice(&segment->first_key), range->end))
		return;
	segment_scan(segment, &first, visit_entry, &scan, err);
	buffer_deinit(&scan.long_key);
}

void
segment_set_live(
    struct segment *segment, const struct segment_record *record, bool is_live)
{
	struct doc_set **set = &segment->indexed;
	uint32_t *count = &segment->indexed_count;

	if (segment_is_live(segment, record->doc) == is_live)
		return;
	if (record->is_failed) {
		set = &segment->failed;
		count = &segment->failed_count;
	} else if (record->is_excluded) {
		set = &segment->excluded;
		count = &segment->excluded_count;
	}
	doc_set_put(set, record->doc, is_live);
	if (!is_live) {
		(*count)--;
		segment->word_count -= record->word_count;
		return;
	}
	(*count)++;
	segment->word_count += record->word_count;
	if (record->version.due_ms != 0)
		segment->due_ms =
		    u64_min(segment->due_ms, record->version.due_ms);
}
