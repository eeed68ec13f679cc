#include "workers/indexer/search/segment/segment_file.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_summary.h"
#include "common/os/file_system.h"

/* A block is then verified together with its name. */
#define NUMBER_BLOCK_ITEMS 100U

static const struct entry_name header_name = {.kind = SEGMENT_HEADER};

void
segment_seal(struct segment *segment)
{
	struct buffer header = {0};

	u64_append(&header, segment->identity.index_hash);
	u32_append(&header, segment->document_count);
	u64_append(&header, segment->memory_bytes);
	varint_sized_append(&header, buffer_slice(&segment->first_key));
	varint_sized_append(&header, buffer_slice(&segment->last_key));
	memcpy(segment_append(segment, &header_name, buffer_size(&header)),
	    header.data, buffer_size(&header));
	buffer_deinit(&header);
}

void
segment_load(struct segment *segment, struct error *err)
{
	struct slice header = segment_get(segment, &header_name, err);
	struct slice first;
	struct slice last;
	uint64_t memory_bytes;
	uint64_t hash;
	uint32_t count;

	if (!u64_take(&header, &hash) || hash != segment->identity.index_hash ||
	    !u32_take(&header, &count) || count == 0 ||
	    count > SEGMENT_DOCUMENTS_MAX ||
	    !u64_take(&header, &memory_bytes) ||
	    !varint_sized_take(&header, &first) ||
	    !varint_sized_take(&header, &last)) {
		segment_fail(segment, "the header is malformed", err);
		return;
	}
	segment->document_count = count;
	segment->memory_bytes = memory_bytes;
	buffer_replace(&segment->first_key, first);
	buffer_replace(&segment->last_key, last);
	doc_set_put(&segment->indexed, count - 1, false);
}

static enum status
write_entry(struct table_builder *builder, struct slice name, struct slice list,
    struct error *err)
{
	struct entry entry = {
	    .key = name, .value = list, .sequence = 1, .kind = ENTRY_PUT};

	return table_builder_add(builder, &entry, err);
}

static int
compare_numbers(const void *a, const void *b)
{
	uint64_t x = u64_load((const uint8_t *)a + POSTING_BYTES);
	uint64_t y = u64_load((const uint8_t *)b + POSTING_BYTES);

	return (x > y) - (x < y);
}

/* Sorts the list into blocks, each named by its greatest number and offset. */
static enum status
write_numbers(struct table_builder *builder, const struct map_entry *entry,
    struct error *err)
{
	const size_t block_bytes =
	    (size_t)NUMBER_BLOCK_ITEMS * NUMBER_ITEM_BYTES;
	uint8_t *items = mem_dup(entry->data, entry->size);
	uint8_t name[ENTRY_HEAD_BYTES + sizeof(uint64_t) + sizeof(uint32_t)];
	enum status status = STATUS_OK;

	qsort(items, entry->size / NUMBER_ITEM_BYTES, NUMBER_ITEM_BYTES,
	    compare_numbers);
	memcpy(name, entry->name, ENTRY_HEAD_BYTES);
	for (size_t at = 0; at < entry->size && status == STATUS_OK;
	     at += block_bytes) {
		size_t end = u64_min(at + block_bytes, entry->size);
		uint64_t greatest =
		    htobe64(u64_load(items + end - sizeof(greatest)));
		uint32_t offset = htobe32((uint32_t)at);

		memcpy(name + ENTRY_HEAD_BYTES, &greatest, sizeof(greatest));
		memcpy(name + sizeof(name) - sizeof(offset), &offset,
		    sizeof(offset));
		status = write_entry(builder, slice_of(name, sizeof(name)),
		    slice_of(items + at, end - at), err);
	}
	mem_free(items);
	return status;
}

static int
compare_entries(const void *a, const void *b)
{
	return slice_compare(map_entry_name(*(struct map_entry *const *)a),
	    map_entry_name(*(struct map_entry *const *)b));
}

static enum status
write_map(struct table_builder *builder, const struct entry_map *map,
    struct error *err)
{
	struct map_entry **sorted =
	    mem_dup(map->entries, map->count * sizeof(void *));
	enum status status = STATUS_OK;

	qsort(sorted, map->count, sizeof(void *), compare_entries);
	for (size_t i = 0; i < map->count && status == STATUS_OK; i++)
		status = sorted[i]->name[0] == SEGMENT_NUMBERS
		    ? write_numbers(builder, sorted[i], err)
		    : write_entry(builder, map_entry_name(sorted[i]),
			  map_entry_list(sorted[i]), err);
	mem_free(sorted);
	return status;
}

enum status
segment_write(
    const struct segment *segment, uint64_t *file_bytes, struct error *err)
{
	struct table_options options = {.number = segment->identity.number,
	    .store_id = segment->identity.lineage,
	    .compression = COMPRESSION_NONE};
	struct table_builder *builder;
	struct table_summary summary;
	char path[PATH_BYTES_MAX];
	struct error ignored;
	bool is_written;

	segment_path(segment, path);
	is_written = table_builder_create(file_system_real(), path, &options,
			 &builder, err) == STATUS_OK &&
	    write_map(builder, &segment->entries, err) == STATUS_OK &&
	    write_map(builder, &segment->records, err) == STATUS_OK &&
	    table_builder_finish(builder, &summary, err) == STATUS_OK;
	table_builder_close(builder);
	if (!is_written) {
		(void)!path_remove(file_system_real(), path, &ignored);
		return err->code;
	}
	*file_bytes = summary.size_bytes;
	table_summary_deinit(&summary);
	return STATUS_OK;
}
