#include "workers/indexer/search/segment/segment.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/os/bus_guard.h"
#include "common/os/file_system.h"

#define NAME_FORMAT "%016" PRIx64 "-%016" PRIx64 ".segment"
#define NAME_BYTES 48

struct segment *
segment_create(
    struct segment_pool *pool, const struct segment_identity *identity)
{
	struct segment *segment = mem_new(sizeof(*segment));

	segment->pool = pool;
	segment->identity = *identity;
	segment->references = 1;
	segment->indexed = doc_set_create(0);
	segment->failed = doc_set_create(0);
	segment->excluded = doc_set_create(0);
	segment->due_ms = UINT64_MAX;
	return segment;
}

struct segment *
segment_retain(struct segment *segment)
{
	segment->references++;
	return segment;
}

static void
free_entries(struct segment *segment)
{
	segment->pool->memory_bytes -= segment->memory_bytes;
	entry_map_deinit(&segment->entries);
	entry_map_deinit(&segment->records);
	entry_map_deinit(&segment->scratch);
}

void
segment_release(struct segment *segment)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (--segment->references > 0)
		return;
	if (segment->reader != NULL)
		segment_pool_close(segment);
	if (segment->file_bytes == 0) {
		free_entries(segment);
	} else if (segment->is_obsolete) {
		segment_path(segment, path);
		(void)!path_remove(file_system_real(), path, &ignored);
	}
	buffer_deinit(&segment->first_key);
	buffer_deinit(&segment->last_key);
	doc_set_release(segment->indexed);
	doc_set_release(segment->failed);
	doc_set_release(segment->excluded);
	mem_free(segment);
}

static void
format_name(const struct segment_identity *identity, char out[NAME_BYTES])
{
	(void)snprintf(out, NAME_BYTES, NAME_FORMAT, identity->index_hash,
	    identity->number);
}

void
segment_path(const struct segment *segment, char out[PATH_BYTES_MAX])
{
	char name[NAME_BYTES];

	format_name(&segment->identity, name);
	path_join(out, segment->pool->directory, name);
}

bool
segment_parse_name(const char *name, struct segment_identity *out)
{
	char expected[NAME_BYTES];
	char *rest;

	out->index_hash = strtoull(name, &rest, 16);
	out->number = strtoull(rest + (*rest == '-'), NULL, 16);
	format_name(out, expected);
	return strcmp(name, expected) == 0;
}

void
segment_count_memory(struct segment *segment)
{
	segment->pool->memory_bytes -= segment->memory_bytes;
	segment->memory_bytes = sizeof(*segment) + segment->entries.bytes +
	    segment->records.bytes + segment->scratch.bytes;
	segment->pool->memory_bytes += segment->memory_bytes;
}

void
segment_use_file(struct segment *segment, uint64_t file_bytes)
{
	free_entries(segment);
	segment->file_bytes = file_bytes;
}

void
segment_fail(struct segment *segment, const char *reason, struct error *err)
{
	char name[NAME_BYTES];

	if (err->code != STATUS_OK)
		return;
	format_name(&segment->identity, name);
	segment->is_damaged = true;
	error_set(err, STATUS_CORRUPT, "%s: %s", name, reason);
}

struct file_read {
	struct segment *segment;
	const struct entry_name *name;
	struct error *err;
	struct slice list;
	/* Of a scan: */
	struct iterator *iterator;
	bool is_in_place;
	segment_visitor *visit;
	void *context;
	const struct segment_selection *selection;
	struct buffer next_name; /* where a paused selection continues */
};

static void
read_file(struct file_read *read,
    enum status (*run)(void *context, struct error *err))
{
	struct error cause;

	if ((read->segment->reader != NULL ||
		segment_pool_open(read->segment, &cause) == STATUS_OK) &&
	    bus_guard_run(run, read, &cause) == STATUS_OK)
		return;
	/* A lack of descriptors or memory says nothing about the file. */
	read->segment->is_damaged |= cause.code != STATUS_BUSY;
	error_set(read->err, STATUS_IO, "%s", cause.text);
}

static enum status
get_from_file(void *context, struct error *err)
{
	struct file_read *read = context;
	struct segment_pool *pool = read->segment->pool;
	struct slice key = entry_name_encode(read->name, pool->name);
	struct entry entry;
	enum lookup found;

	if (table_reader_get(read->segment->reader, key, hash64(key),
		&pool->pin, &entry, &found, err) != STATUS_OK)
		return err->code;
	if (found == LOOKUP_FOUND)
		read->list = entry.value;
	return STATUS_OK;
}

static struct entry_map *
map_of(struct segment *segment, const struct entry_name *name)
{
	return name->kind == SEGMENT_RECORDS ? &segment->records
					     : &segment->entries;
}

struct slice
segment_get(
    struct segment *segment, const struct entry_name *name, struct error *err)
{
	struct file_read read = {.segment = segment, .name = name, .err = err};
	const struct map_entry *entry;

	if (err->code != STATUS_OK ||
	    name->suffix.size > ENTRY_SUFFIX_BYTES_MAX)
		return SLICE_EMPTY;
	if (segment->file_bytes > 0) {
		read_file(&read, get_from_file);
		return read.list;
	}
	entry = entry_map_find(map_of(segment, name), name);
	return entry != NULL ? map_entry_list(entry) : SLICE_EMPTY;
}

struct slice
segment_get_numbered(struct segment *segment, enum segment_entry_kind kind,
    unsigned field, unsigned number, struct error *err)
{
	uint8_t suffix[2];
	struct entry_name name = {
	    kind, field, entry_number_suffix(suffix, number)};

	return segment_get(segment, &name, err);
}

void
segment_prefetch(struct segment *segment, const struct entry_name *name)
{
	if (segment->reader != NULL)
		table_reader_prefetch(segment->reader,
		    hash64(entry_name_encode(name, segment->pool->name)));
}

static bool
has_same_head(struct slice name, const struct entry_name *other)
{
	return name.size >= ENTRY_HEAD_BYTES && name.data[0] == other->kind &&
	    u16_load(name.data + 1) == other->field;
}

static enum status
scan_file(void *context, struct error *err)
{
	struct file_read *read = context;
	struct iterator *it = table_iterator_create(read->segment->reader);
	enum status status;

	read->iterator = it;
	if (read->is_in_place)
		table_iterator_defer_values(it);
	status = iterator_seek(
	    it, entry_name_encode(read->name, read->segment->pool->name), err);
	while (status == STATUS_OK && it->valid &&
	    has_same_head(it->entry.key, read->name)) {
		const struct entry *entry = &it->entry;
		bool goes_on = read->visit(read->context,
		    text_behind(entry->key, ENTRY_HEAD_BYTES), entry->value);

		if (entry->unverified_in != NULL)
			status = table_reader_verify_value(
			    entry->unverified_in, entry->value, err);
		if (!goes_on || status != STATUS_OK ||
		    read->err->code != STATUS_OK)
			break;
		status = iterator_next(it, err);
	}
	return status;
}

void
segment_scan(struct segment *segment, const struct entry_name *first,
    segment_visitor *visit, void *context, struct error *err)
{
	const struct entry_map *map = map_of(segment, first);
	struct file_read read = {.segment = segment,
	    .name = first,
	    .err = err,
	    .visit = visit,
	    .context = context};

	if (segment->file_bytes > 0 && err->code == STATUS_OK) {
		read_file(&read, scan_file);
		iterator_close(read.iterator);
	}
	for (size_t i = 0; i < map->count && err->code == STATUS_OK; i++) {
		struct slice name = map_entry_name(map->entries[i]);
		struct slice suffix = text_behind(name, ENTRY_HEAD_BYTES);

		if (has_same_head(name, first) &&
		    slice_compare(suffix, first->suffix) >= 0)
			(void)visit(
			    context, suffix, map_entry_list(map->entries[i]));
	}
}

void
segment_scan_in_place(struct segment *segment, const struct entry_name *first,
    segment_visitor *visit, void *context, struct error *err)
{
	struct file_read read = {.segment = segment,
	    .name = first,
	    .err = err,
	    .is_in_place = true,
	    .visit = visit,
	    .context = context};

	if (err->code == STATUS_OK)
		read_file(&read, scan_file);
	iterator_close(read.iterator);
}

static enum status
select_from_file(void *context, struct error *err)
{
	struct file_read *read = context;
	const struct segment_selection *selection = read->selection;
	struct iterator *it = table_iterator_create(read->segment->reader);
	const struct entry *entry = &it->entry;
	struct slice prefix =
	    entry_name_encode(&selection->prefix, read->segment->pool->name);
	enum status status;

	read->iterator = it;
	table_iterator_defer_values(it);
	status = iterator_seek(it,
	    buffer_size(&read->next_name) > 0 ? buffer_slice(&read->next_name)
					      : prefix,
	    err);
	buffer_clear(&read->next_name, SIZE_MAX);
	for (; status == STATUS_OK && read->err->code == STATUS_OK &&
	     it->valid && slice_starts_with(entry->key, prefix);
	     status = iterator_next(it, err)) {
		if (*selection->must_pause) {
			buffer_append_slice(&read->next_name, entry->key);
			break;
		}
		if (!selection->accepts(selection->context,
			text_behind(entry->key, ENTRY_HEAD_BYTES)))
			continue;
		if (entry->unverified_in != NULL &&
		    table_reader_verify_value(
			entry->unverified_in, entry->value, err) != STATUS_OK)
			return err->code;
		selection->visit(selection->context, entry->value);
	}
	return status;
}

void
segment_select(struct segment *segment,
    const struct segment_selection *selection, struct error *err)
{
	struct file_read read = {
	    .segment = segment, .err = err, .selection = selection};
	const struct map_entry *entry;
	size_t position = 0;

	while (segment->file_bytes == 0 && err->code == STATUS_OK) {
		if (*selection->must_pause) {
			selection->pause(selection->context);
			continue;
		}
		entry = entry_map_find_prefixed(
		    &segment->entries, &selection->prefix, &position);
		if (entry == NULL)
			return;
		if (selection->accepts(
			selection->context, map_entry_suffix(entry)))
			selection->visit(
			    selection->context, map_entry_list(entry));
	}
	while (err->code == STATUS_OK) {
		read.iterator = NULL;
		read_file(&read, select_from_file);
		iterator_close(read.iterator);
		if (buffer_size(&read.next_name) == 0)
			break;
		selection->pause(selection->context);
	}
	buffer_deinit(&read.next_name);
}

uint8_t *
segment_append(
    struct segment *segment, const struct entry_name *name, size_t size)
{
	struct map_entry *entry =
	    entry_map_extend(map_of(segment, name), name, size);

	return entry->data + entry->size - size;
}
