/*
 * repair_large - corrects the counts in the heads of large values to match
 * their surviving elements, and rewrites the entries beside the buckets.
 *
 * Only the tables are repaired. The journal is applied on top of them, and
 * adjusts a head's counts by its changes to the buckets.
 */
#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/store/store_layout.h"
#include "common/engine/types/hash_fields.h"
#include "storaged/inspect/deadline_check.h"
#include "storaged/inspect/large_check.h"
#include "storaged/inspect/large_rebuild.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/inspect/repair_state.h"

/* When it is looked whether a value that was lost sight of is in use. */
#define LOOK_MS (5u * 60 * 1000)

/* Entries sorted by key, with the keys in their stored form. */
struct entry_list {
	struct entry *entries;
	size_t count;
};

struct corrections {
	struct repair *repair;
	const struct offline_store *store;
	struct arena memory;
	/* They take the place of those of the same keys and sequences. */
	struct entry_list changed;
	struct entry_list added;
	size_t value_count; /* of those that lack elements */
	struct large_finding finding; /* under way */
	struct error failure; /* of a look within the check */
};

static struct slice
place(struct corrections *corrections, unsigned database, struct slice key)
{
	struct slice placed;

	CHECK(key_space_place(offline_store_spaces(corrections->store),
	    database, key, &corrections->memory, &placed));
	return arena_dup(&corrections->memory, placed);
}

static void
list_add(struct entry_list *list, const struct entry *entry)
{
	list->entries =
	    array_grow(list->entries, list->count, sizeof(*list->entries));
	list->entries[list->count++] = *entry;
}

/* An empty value: the key goes. */
static void
change(struct corrections *corrections, unsigned database, struct entry entry,
    struct slice value)
{
	entry.key = place(corrections, database, entry.key);
	entry.value = arena_dup(&corrections->memory, value);
	if (value.size == 0)
		entry = (struct entry){.key = entry.key,
		    .sequence = entry.sequence,
		    .kind = ENTRY_TOMBSTONE};
	list_add(&corrections->changed, &entry);
}

/* Puts an auxiliary entry, replacing that of `sequence`, or new if it is 0. */
static void
put(struct corrections *corrections, struct large_key key, uint64_t sequence,
    enum value_type type, struct slice value)
{
	struct entry entry = {.key = large_key_slice(&key),
	    .sequence = sequence,
	    .kind = ENTRY_PUT,
	    .type = type};

	if (sequence != 0) {
		change(corrections, ELEMENTS_DATABASE, entry, value);
		return;
	}
	entry.key = place(corrections, ELEMENTS_DATABASE, entry.key);
	entry.value = arena_dup(&corrections->memory, value);
	entry.sequence = corrections->repair->catalog.recovery.sequence;
	list_add(&corrections->added, &entry);
}

/* Has the collector look at it, and again if `later_ms` is not 0. */
static void
add_due(struct corrections *corrections, uint64_t version, uint64_t later_ms)
{
	uint64_t clock_ms = corrections->repair->catalog.recovery.clock_ms;
	uint8_t bytes[sizeof(later_ms)];

	u64_store(bytes, later_ms);
	put(corrections,
	    large_due_key(
		large_due_ms(clock_ms + LOOK_MS, later_ms > 0), version),
	    0, VALUE_STRING, slice_of(bytes, sizeof(bytes)));
}

/* Adds the hash of the current finding to the schedule of field deadlines. */
static void
schedule_fields(struct corrections *corrections, uint64_t due_ms)
{
	const struct large_finding *finding = &corrections->finding;
	struct entry_list *added = &corrections->added;
	struct slice key = place(corrections, finding->database, finding->key);

	put(corrections, large_field_due_key(due_ms, key), 0, VALUE_STRING,
	    key);
	added->entries[added->count - 1].deadline_ms = FIELD_DUE_DEADLINE_MS;
}

/* A bucket has the timed encoding only while one of its fields needs it. */
static struct slice
encode_bucket(struct corrections *corrections, struct packed elements)
{
	if (elements.type == VALUE_TIMED_HASH &&
	    hash_fields_next_deadline(elements, 0) == 0)
		return hash_fields_convert(
		    elements, VALUE_HASH, 0, &corrections->memory);
	return packed_make(elements.type, elements.count, elements.elements,
	    &corrections->memory);
}

/* Leaves out the elements that do not belong there. */
static bool
correct_bucket(void *context, const struct offline_part *bucket)
{
	struct corrections *corrections = context;
	const struct large *head = &corrections->finding.head;
	struct packed rest = bucket->elements;
	uint8_t *bytes = mem_new(PACKED_HEAD_BYTES_MAX + rest.elements.size);
	struct large_key key = large_bucket_key(head->version, bucket->number);
	struct element element;
	uint32_t count = 0;
	size_t size = 0;

	while (packed_next(&rest, &element)) {
		if (!large_belongs(head, bucket->number, &element))
			continue;
		size += element_store(
		    bytes + PACKED_HEAD_BYTES_MAX + size, rest.type, &element);
		count++;
	}
	if (count < bucket->elements.count)
		put(corrections, key, bucket->sequence, head->type,
		    encode_bucket(corrections,
			(struct packed){rest.type, count,
			    slice_of(bytes + PACKED_HEAD_BYTES_MAX, size)}));
	mem_free(bytes);
	return true;
}

/* Rebuilds a value whose elements are ordered. */
static void
correct_order(struct corrections *corrections)
{
	const struct large_finding *finding = &corrections->finding;
	struct arena *memory = &corrections->memory;
	struct slice head = SLICE_EMPTY;
	struct rebuilt rebuilt;

	if (large_rebuild(corrections->store, &finding->head, memory, &rebuilt,
		&corrections->failure) != STATUS_OK) {
		mem_free(rebuilt.entries);
		return;
	}
	for (size_t i = 0; i < rebuilt.count; i++) {
		const struct rebuilt_entry *entry = &rebuilt.entries[i];

		put(corrections, entry->key, entry->sequence, entry->type,
		    entry->value);
	}
	mem_free(rebuilt.entries);
	/* No command may go by where elements were. */
	rebuilt.head.past.middle =
	    corrections->repair->catalog.recovery.sequence;
	if (rebuilt.head.count > 0)
		head = large_head(&rebuilt.head,
		    arena_new(memory, large_head_bytes_max(&rebuilt.head)));
	change(corrections, finding->database, finding->entry, head);
}

/* Rebuilds the tree of field deadlines, and updates `head`. */
static void
correct_deadlines(struct corrections *corrections, struct large *head)
{
	uint64_t old_ms = head->deadlines.first_ms;
	struct rebuilt rebuilt;

	if (deadline_check_rebuild(corrections->store, head,
		&corrections->memory, &rebuilt,
		&corrections->failure) == STATUS_OK) {
		for (size_t i = 0; i < rebuilt.count; i++)
			put(corrections, rebuilt.entries[i].key,
			    rebuilt.entries[i].sequence,
			    rebuilt.entries[i].type, rebuilt.entries[i].value);
		*head = rebuilt.head;
	}
	mem_free(rebuilt.entries);
	if (head->deadlines.count > 0 && head->deadlines.first_ms != old_ms &&
	    corrections->finding.database != SYSTEM_DATABASE)
		schedule_fields(corrections, head->deadlines.first_ms);
}

static void
correct_elements(struct corrections *corrections)
{
	const struct large_finding *finding = &corrections->finding;
	struct large head = finding->head;
	uint8_t *bytes;
	char text[LARGE_FINDING_BYTES];

	large_finding_text(finding, text);
	repair_say(corrections->repair, DB_REPAIR_LOSE, "%s", text);
	corrections->value_count++;
	if (value_type_is_ordered(head.type)) {
		correct_order(corrections);
		return;
	}
	head.count = finding->count;
	head.bytes = finding->bytes;
	if (finding->has_deadlines)
		correct_deadlines(corrections, &head);
	bytes = arena_new(&corrections->memory, large_head_bytes_max(&head));
	change(corrections, finding->database, finding->entry,
	    head.count > 0 ? large_head(&head, bytes) : SLICE_EMPTY);
	if (finding->stray_count > 0)
		(void)!offline_store_buckets(corrections->store, &head,
		    correct_bucket, corrections, &corrections->failure);
}

static void
on_finding(void *context, const struct large_finding *finding)
{
	struct corrections *corrections = context;
	uint64_t version = finding->head.version;

	if (corrections->failure.code != STATUS_OK)
		return;
	corrections->finding = *finding;
	switch (finding->fault) {
	case LARGE_ELEMENTS:
		correct_elements(corrections);
		return;
	case LARGE_UNOWNED:
		put(corrections, large_owner_key(version), 0, VALUE_STRING,
		    place(corrections, finding->database, finding->key));
		return;
	case LARGE_UNLISTED:
		add_due(corrections, version, LOOK_MS);
		return;
	case LARGE_GARBAGE:
		add_due(corrections, version, 0);
		return;
	case LARGE_UNSCHEDULED:
		schedule_fields(
		    corrections, hash_first_deadline(finding->entry.value));
		return;
	}
}

static int
compare_keys(const void *a, const void *b)
{
	const struct entry *x = a;
	const struct entry *y = b;

	return slice_compare(x->key, y->key);
}

static void
list_sort(struct entry_list *list)
{
	if (list->count > 0)
		qsort(list->entries, list->count, sizeof(*list->entries),
		    compare_keys);
}

static enum status
find_corrections(struct corrections *corrections, struct error *err)
{
	if (large_check_run(corrections->store, on_finding, corrections, err) !=
	    STATUS_OK)
		return err->code;
	list_sort(&corrections->changed);
	list_sort(&corrections->added);
	return corrections->failure.code == STATUS_OK
	    ? STATUS_OK
	    : error_copy(err, &corrections->failure);
}

/* A table that may have some of these entries. */
struct correction {
	const struct corrections *corrections;
	struct table_reader *reader;
	struct iterator *iterator;
	struct table_builder *builder; /* of the one in its place */
	bool has_any;
};

static enum status
look_for_any(void *context, struct error *err)
{
	struct correction *correction = context;
	const struct entry_list *changed = &correction->corrections->changed;
	struct iterator *iterator = correction->iterator;

	for (size_t i = 0; i < changed->count && !correction->has_any; i++) {
		const struct entry *entry = &changed->entries[i];

		if (iterator_seek(iterator, entry->key, err) != STATUS_OK)
			return err->code;
		correction->has_any = iterator->valid &&
		    iterator->entry.sequence == entry->sequence &&
		    slice_equal(iterator->entry.key, entry->key);
	}
	return STATUS_OK;
}

static enum status
copy_ranges(struct correction *correction, struct error *err)
{
	struct range_set ranges = {0};
	enum status status =
	    table_reader_ranges(correction->reader, &ranges, err);

	for (size_t i = 0; status == STATUS_OK && i < ranges.range_count; i++)
		status = table_builder_add_range(
		    correction->builder, &ranges.ranges[i], err);
	range_set_deinit(&ranges);
	return status;
}

static enum status
copy_corrected(void *context, struct error *err)
{
	struct correction *correction = context;
	const struct entry_list *changed = &correction->corrections->changed;
	struct iterator *iterator = correction->iterator;
	enum status status = iterator_seek(iterator, SLICE_EMPTY, err);

	while (status == STATUS_OK && iterator->valid) {
		const struct entry *entry = &iterator->entry;
		const struct entry *other = changed->count == 0
		    ? NULL
		    : bsearch(entry, changed->entries, changed->count,
			  sizeof(*entry), compare_keys);

		if (other != NULL && other->sequence == entry->sequence)
			entry = other;
		status = table_builder_add(correction->builder, entry, err);
		if (status == STATUS_OK)
			status = iterator_next(iterator, err);
	}
	return status == STATUS_OK ? copy_ranges(correction, err) : status;
}

static enum status
write_added(void *context, struct error *err)
{
	struct correction *correction = context;
	const struct entry_list *added = &correction->corrections->added;
	enum status status = STATUS_OK;

	for (size_t i = 0; status == STATUS_OK && i < added->count; i++)
		status = table_builder_add(
		    correction->builder, &added->entries[i], err);
	return status;
}

/* Makes a table of what `write` adds to its builder. */
static enum status
make_table(struct correction *correction, enum compression compression,
    unsigned level, enum status (*write)(void *context, struct error *err),
    struct table_file **out, struct error *err)
{
	struct repair *repair = correction->corrections->repair;
	const struct table_options options = {
	    .number = atomic_fetch_add(&repair->next_number, 1),
	    .store_id = repair->folder->store_id,
	    .compression = compression,
	};
	struct table_summary summary;
	char path[PATH_BYTES_MAX];
	enum status status;

	store_table_path(path, repair->folder->shard_directory, options.number);
	status = table_builder_create(
	    file_system_real(), path, &options, &correction->builder, err);
	if (status == STATUS_OK)
		status = bus_guard_run(write, correction, err);
	if (status == STATUS_OK)
		status =
		    table_builder_finish(correction->builder, &summary, err);
	if (status == STATUS_OK)
		*out = table_file_create(&summary, compression, level);
	table_builder_close(correction->builder);
	return status;
}

/* A table that has no such entry is kept. */
static enum status
correct_table(void *context, const struct table_file *table, bool *keep,
    struct table_file **instead, struct error *err)
{
	const struct corrections *corrections = context;
	struct correction correction = {.corrections = corrections};
	enum status status;

	if (data_folder_open_table(corrections->repair->folder,
		table->summary.number, NULL, &correction.reader,
		err) != STATUS_OK)
		return err->code;
	correction.iterator = table_iterator_create(correction.reader);
	status = bus_guard_run(look_for_any, &correction, err);
	*keep = !correction.has_any;
	if (status == STATUS_OK && correction.has_any) {
		repair_replace_table(
		    corrections->repair, table->summary.number);
		status = make_table(&correction, table->compression,
		    table->level, copy_corrected, instead, err);
	}
	iterator_close(correction.iterator);
	table_reader_close(correction.reader);
	return status;
}

/* They are newer than all other tables, of which none has these keys. */
static enum status
add_table(const struct corrections *corrections, struct error *err)
{
	struct correction correction = {.corrections = corrections};
	struct repair *repair = corrections->repair;
	struct table_file *table;

	if (corrections->added.count == 0)
		return STATUS_OK;
	if (make_table(&correction, COMPRESSION_NONE, 0, write_added, &table,
		err) != STATUS_OK)
		return err->code;
	catalog_add(&repair->catalog, table);
	repair->manifest_changes = true;
	return STATUS_OK;
}

static void
print_findings(const struct corrections *corrections)
{
	struct repair *repair = corrections->repair;

	if (corrections->value_count > 0) {
		repair_say(repair, DB_REPAIR_DAMAGE,
		    "%zu large collections have an element count that does not "
		    "match their elements",
		    corrections->value_count);
		repair_say(repair, DB_REPAIR_DO,
		    "set their counts to the elements that are present");
	}
	if (corrections->added.count > 0) {
		repair_say(repair, DB_REPAIR_DAMAGE,
		    "%zu bookkeeping entries of large collections are missing, "
		    "so elements would be deleted too early, or never",
		    corrections->added.count);
		repair_say(repair, DB_REPAIR_DO, "recreate these entries");
	}
}

static enum status
repair_store(struct repair *repair, struct error *err)
{
	struct corrections corrections = {.repair = repair};
	struct offline_store *store;
	enum status status =
	    offline_store_open(repair->folder, &repair->catalog, &store, err);

	corrections.store = store;
	if (status == STATUS_OK)
		status = find_corrections(&corrections, err);
	if (status == STATUS_OK)
		print_findings(&corrections);
	if (status == STATUS_OK && repair->options->apply &&
	    corrections.changed.count > 0)
		status = repair_sift_tables(
		    repair, correct_table, &corrections, err);
	if (status == STATUS_OK && repair->options->apply)
		status = add_table(&corrections, err);
	offline_store_close(store);
	mem_free(corrections.changed.entries);
	mem_free(corrections.added.entries);
	arena_deinit(&corrections.memory);
	return status;
}

enum status
repair_large_values(struct repair *repair, struct error *err)
{
	if (repair->options->apply || repair->report->damage_count == 0)
		return repair_store(repair, err);
	/* The tables that are to be read do not exist yet. */
	repair_say(repair, DB_REPAIR_DOUBT,
	    "large collections may be missing elements afterwards: --apply "
	    "lists them, and corrects their counts");
	return STATUS_OK;
}
