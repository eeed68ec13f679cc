#include "common/engine/types/group_table.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"

void
group_table_deinit(struct group_table *table)
{
	mem_free(table->records);
	arena_deinit(&table->memory);
	buffer_deinit(&table->scratch);
	*table = (struct group_table){0};
}

static struct slice
encode(struct group_table *table, const struct group_record *record)
{
	buffer_clear(&table->scratch, SIZE_MAX);
	group_record_append(&table->scratch, record);
	return buffer_slice(&table->scratch);
}

static void
add_encoded(struct group_table *table, struct slice encoded)
{
	table->records =
	    array_grow(table->records, table->count, sizeof(*table->records));
	table->records[table->count++] = encoded;
}

static void
add_record(struct group_table *table, const struct group_record *record)
{
	add_encoded(table, arena_dup(&table->memory, encode(table, record)));
}

/* Adds a record that was decoded from the bytes before `end`. */
static void
borrow_record(struct group_table *table, const struct group_record *record,
    const uint8_t *end)
{
	size_t size = encode(table, record).size;

	/* No valid encoding of a record is shorter than this one. */
	if (slice_equal(
		slice_of(end - size, size), buffer_slice(&table->scratch)))
		add_encoded(table, slice_of(end - size, size));
	else
		add_record(table, record);
}

void
group_table_add(struct group_table *table, const struct group_record *record)
{
	struct group_record owned = *record;

	add_record(table, record);
	owned.kind = RECORD_OWNED;
	if (record->kind == RECORD_PENDING)
		add_record(table, &owned);
}

static int
compare_records(const void *a, const void *b)
{
	return slice_compare(group_record_key(*(const struct slice *)a),
	    group_record_key(*(const struct slice *)b));
}

bool
group_table_sort(struct group_table *table)
{
	struct slice *records = table->records;
	size_t count = table->count;
	size_t sorted = 1;

	/* qsort() takes memory, and stored records are in order. */
	while (sorted < count &&
	    compare_records(&records[sorted - 1], &records[sorted]) < 0)
		sorted++;
	if (sorted >= count)
		return true;
	qsort(records, count, sizeof(*records), compare_records);
	table->count = 1;
	for (size_t i = 1; i < count; i++)
		if (compare_records(&records[table->count - 1], &records[i]) !=
		    0)
			records[table->count++] = records[i];
	return table->count == count;
}

/* Returns the index of the first of `count` records that is not before one. */
static size_t
lower_bound(
    struct group_table *table, size_t count, const struct group_record *record)
{
	struct slice wanted = encode(table, record);
	size_t low = 0;

	while (low < count) {
		size_t middle = low + (count - low) / 2;

		if (compare_records(&table->records[middle], &wanted) < 0)
			low = middle + 1;
		else
			count = middle;
	}
	return low;
}

/* Returns the index of a record's key among the first `count`, or `count`. */
static size_t
find_key(
    struct group_table *table, size_t count, const struct group_record *record)
{
	size_t index = lower_bound(table, count, record);
	struct slice wanted = buffer_slice(&table->scratch);

	return index < count &&
		compare_records(&table->records[index], &wanted) == 0
	    ? index
	    : count;
}

/* Adds a record, unless its key is among the first `count`. */
static void
add_missing(
    struct group_table *table, size_t count, const struct group_record *record)
{
	if (find_key(table, count, record) == count)
		add_record(table, record);
}

/* Borrows the OWNED records that agree with a PENDING one of a sorted table. */
static void
load_owned(struct group_table *table, struct slice elements)
{
	size_t count = table->count;
	struct group_record record;

	while (group_record_next(&elements, &record)) {
		struct group_record pending = record;
		size_t index;

		if (record.kind != RECORD_OWNED)
			continue;
		pending.kind = RECORD_PENDING;
		index = find_key(table, count, &pending);
		if (index < count &&
		    slice_equal(
			group_table_at(table, index).consumer, record.consumer))
			borrow_record(table, &record, elements.data);
	}
}

void
group_table_load(struct group_table *table, struct slice elements)
{
	struct group_record record;
	size_t count;

	for (struct slice rest = elements; group_record_next(&rest, &record);)
		if (record.kind != RECORD_OWNED)
			borrow_record(table, &record, rest.data);
	(void)group_table_sort(table);
	load_owned(table, elements);
	(void)group_table_sort(table);
	count = table->count;
	for (size_t i = 0; i < count; i++) {
		record = group_table_at(table, i);
		if (record.kind == RECORD_PENDING)
			add_missing(table, count,
			    &(struct group_record){.kind = RECORD_CONSUMER,
				.group = record.group,
				.consumer = record.consumer});
		if (record.kind != RECORD_OWNED)
			add_missing(table, count,
			    &(struct group_record){.kind = RECORD_GROUP,
				.group = record.group,
				.entries_read = ENTRIES_READ_UNKNOWN});
		if (record.kind == RECORD_PENDING) {
			record.kind = RECORD_OWNED;
			add_missing(table, count, &record);
		}
	}
	if (table->count > count)
		(void)group_table_sort(table);
}

void
group_table_encode(const struct group_table *table, struct buffer *row)
{
	for (size_t i = 0; i < table->count; i++)
		buffer_append_slice(row, table->records[i]);
}

static bool
is_in_list(const struct group_record *a, const struct group_record *b)
{
	return a->kind == b->kind &&
	    (a->kind == RECORD_GROUP || slice_equal(a->group, b->group)) &&
	    (a->kind != RECORD_OWNED || slice_equal(a->consumer, b->consumer));
}

struct tree_range
group_table_list(struct group_table *table, const struct group_record *record)
{
	struct group_record first = {.kind = record->kind};
	struct tree_range range = {0};

	if (first.kind != RECORD_GROUP)
		first.group = record->group;
	if (first.kind == RECORD_OWNED)
		first.consumer = record->consumer;
	range.from = lower_bound(table, table->count, &first);
	for (range.end = range.from; range.end < table->count; range.end++) {
		struct group_record next = group_table_at(table, range.end);

		if (!is_in_list(&first, &next))
			break;
	}
	return range;
}

struct group_record
group_table_at(const struct group_table *table, size_t index)
{
	struct slice encoded = table->records[index];
	struct group_record record;

	CHECK(group_record_next(&encoded, &record));
	return record;
}

struct group_record
group_table_pending(struct group_table *table, size_t index)
{
	struct group_record record = group_table_at(table, index);

	record.kind = RECORD_PENDING;
	return group_table_at(table, lower_bound(table, table->count, &record));
}
