#include "common/engine/lsm/table/table_reader.h"

#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/block_codec.h"
#include "common/engine/lsm/table/table_block.h"
#include "common/engine/lsm/table/table_reader_private.h"
#include "common/os/file.h"

/* The codec, the overhead of malloc(), and the kernel's record of a mapping. */
#define SMALL_PARTS_BYTES 1024U
#define PAGE_TABLE_ENTRY_BYTES 8U

static enum status open_file(struct table_reader *reader, struct file *file,
    uint64_t size_bytes, struct error *err);
static enum status check_identity(const struct table_reader *reader,
    uint64_t number, const uint8_t *store_id, struct error *err);
static enum status
open_tail(struct table_reader *reader, struct file *file, struct error *err);

enum status
table_reader_open(const char *path, uint64_t number, const uint8_t *store_id,
    uint64_t size_bytes, struct block_cache *cache, struct table_reader **out,
    struct error *err)
{
	struct table_reader *reader;
	struct file *file;

	*out = NULL;
	if (file_open(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	reader = mem_new(sizeof(*reader));
	reader->path = mem_dup_string(path);
	reader->codec = block_codec_create();
	reader->cache = cache;
	LIST_INIT(&reader->cached);
	if (cache != NULL)
		reader->id = block_cache_reader_id(cache);
	if (open_file(reader, file, size_bytes, err) != STATUS_OK ||
	    check_identity(reader, number, store_id, err) != STATUS_OK ||
	    open_tail(reader, file, err) != STATUS_OK) {
		table_reader_wrap(reader, err);
		goto fail;
	}
	/* The mapping keeps the file, and saves its descriptor. */
	file_close(file);
	*out = reader;
	return STATUS_OK;
fail:
	table_reader_close(reader);
	file_close(file);
	return err->code;
}

void
table_reader_close(struct table_reader *reader)
{
	if (reader == NULL)
		return;
	if (reader->cache != NULL)
		block_cache_forget(reader->cache, &reader->cached);
	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++)
		table_section_deinit(&reader->sections[i]);
	seek_index_deinit(&reader->seek_index);
	table_summary_deinit(&reader->summary);
	buffer_deinit(&reader->tail);
	block_codec_close(reader->codec);
	table_reader_leave_file(reader);
	file_unmap((void *)(uintptr_t)reader->map, reader->map_size);
	mem_free(reader->path);
	mem_free(reader);
}

void
table_pin_release(struct table_pin *pin)
{
	table_block_release(pin->block);
	pin->block = NULL;
}

bool
table_reader_take_damage(struct table_reader *reader)
{
	bool has_damage = reader->has_unreported_damage;

	reader->has_unreported_damage = false;
	return has_damage;
}

bool
table_reader_has_ranges(const struct table_reader *reader)
{
	return reader->summary.range_count > 0;
}

enum status
table_reader_ranges(
    struct table_reader *reader, struct range_set *into, struct error *err)
{
	if (table_reader_read_ranges(reader, into, err) != STATUS_OK)
		return table_reader_wrap(reader, err);
	return STATUS_OK;
}

size_t
table_reader_memory_bytes(const struct table_reader *reader)
{
	size_t pieces = table_piece_count(reader->map_size);

	/* The seek index's fences take less than a byte for each block. */
	return sizeof(*reader) + SMALL_PARTS_BYTES + strlen(reader->path) +
	    reader->tail.capacity + reader->summary.first_key.capacity +
	    reader->summary.last_key.capacity + reader->block_count +
	    pieces / 8 + pieces * PAGE_TABLE_ENTRY_BYTES;
}

const struct table_summary *
table_reader_summary(const struct table_reader *reader)
{
	return &reader->summary;
}

enum status
table_reader_read_ranges(
    struct table_reader *reader, struct range_set *into, struct error *err)
{
	struct table_section *section = &reader->sections[TABLE_SECTION_RANGES];
	struct slice bytes = slice_of(section->data, section->size);
	bool ok = true;

	for (uint64_t i = 0; ok && i < reader->summary.range_count; i++) {
		struct range_tombstone range;
		uint32_t start_size = 0;
		uint32_t end_size = 0;

		ok = u64_take(&bytes, &range.sequence) &&
		    u32_take(&bytes, &start_size) &&
		    u32_take(&bytes, &end_size) &&
		    bytes_take(&bytes, start_size, &range.start) &&
		    bytes_take(&bytes, end_size, &range.end) &&
		    start_size <= TABLE_KEY_BYTES_MAX &&
		    end_size <= TABLE_KEY_BYTES_MAX && range.sequence > 0 &&
		    range.sequence <= TABLE_SEQUENCE_MAX;
		if (ok)
			range_set_add(into, &range);
	}
	if (!table_section_check(section, 0, section->size))
		return table_section_error(section, err);
	if (ok && bytes.size == 0)
		return STATUS_OK;
	return error_set(err, STATUS_CORRUPT, "malformed range tombstones");
}

enum status
table_reader_mismatch(const struct table_reader *reader, const char *what,
    const uint8_t *bytes, struct error *err)
{
	return error_set(err, STATUS_CORRUPT,
	    "%s: checksum mismatch at offset %" PRIu64, what,
	    (uint64_t)(bytes - reader->map));
}

enum status
table_reader_verify_pages(struct table_reader *reader, const uint8_t *bytes,
    size_t size, struct error *err)
{
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];

	return table_section_verify(
		   blocks, (uint64_t)(bytes - blocks->data), size)
	    ? STATUS_OK
	    : table_section_error(blocks, err);
}

enum status
table_reader_verify_large(
    struct table_reader *reader, struct slice value, struct error *err)
{
	uint32_t salt = reader->footer.salt;

	if (salt == 0)
		return table_reader_verify_pages(
		    reader, value.data, value.size, err);
	return table_checksum_value(salt, (uint64_t)(value.data - reader->map),
		   value) == u32_load(value.data + value.size)
	    ? STATUS_OK
	    : table_reader_mismatch(reader, "value", value.data, err);
}

enum status
table_reader_verify_value(
    struct table_reader *reader, struct slice value, struct error *err)
{
	return table_reader_verify_large(reader, value, err) == STATUS_OK
	    ? STATUS_OK
	    : table_reader_wrap(reader, err);
}

enum status
table_reader_wrap(struct table_reader *reader, struct error *err)
{
	reader->has_unreported_damage |= err->code == STATUS_CORRUPT;
	return error_wrap(err, "table %s", reader->path);
}

/* Reads bytes that must be there. */
static enum status
read_exactly(struct file *file, uint64_t offset, void *bytes, size_t size,
    struct error *err)
{
	size_t got;

	if (file_read_at(file, offset, bytes, size, &got, err) != STATUS_OK)
		return err->code;
	if (got != size)
		return error_set(err, STATUS_CORRUPT,
		    "unexpected end of file reading %zu bytes at %" PRIu64,
		    size, offset);
	return STATUS_OK;
}

/* Reads the footer and maps the file. */
static enum status
open_file(struct table_reader *reader, struct file *file, uint64_t size_bytes,
    struct error *err)
{
	uint8_t footer[TABLE_FOOTER_BYTES];
	uint64_t size;
	void *map;

	if (file_size(file, &size, err) != STATUS_OK)
		return err->code;
	if (size_bytes != 0 && size != size_bytes)
		return error_set(err, STATUS_CORRUPT,
		    "%" PRIu64 " bytes long, expected %" PRIu64, size,
		    size_bytes);
	if (size < TABLE_FOOTER_BYTES)
		return error_set(err, STATUS_CORRUPT,
		    "%" PRIu64 " bytes is too short for a table", size);
	if (read_exactly(file, size - TABLE_FOOTER_BYTES, footer,
		TABLE_FOOTER_BYTES, err) != STATUS_OK ||
	    table_footer_decode(footer, size, &reader->footer, err) !=
		STATUS_OK ||
	    file_map(file, (size_t)size, false, &map, err) != STATUS_OK)
		return err->code;
	reader->map = map;
	reader->map_size = (size_t)size;
	return STATUS_OK;
}

static enum status
check_identity(const struct table_reader *reader, uint64_t number,
    const uint8_t *store_id, struct error *err)
{
	if (memcmp(reader->footer.store_id, store_id, TABLE_STORE_ID_BYTES) !=
	    0)
		return error_set(
		    err, STATUS_INVALID, "belongs to another store");
	if (reader->footer.number != number)
		return error_set(err, STATUS_INVALID,
		    "has number %" PRIu64 ", expected %" PRIu64,
		    reader->footer.number, number);
	return STATUS_OK;
}

/* Lays out the sections of a file whose tail has been checked. */
static void
open_sections(struct table_reader *reader, const uint8_t *checksums)
{
	const struct table_footer *footer = &reader->footer;

	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++) {
		struct table_extent extent = footer->sections[i];
		const uint8_t *own = i == TABLE_SECTION_BLOCKS ? reader->map +
			footer->sections[TABLE_SECTION_PAGE_SUMS].offset
							       : checksums;

		table_section_init(&reader->sections[i],
		    (enum table_section_id)i, footer->number, extent.offset,
		    slice_of(reader->map + extent.offset, (size_t)extent.size),
		    own);
		if (reader->cache != NULL)
			table_section_use_cache(
			    &reader->sections[i], reader->cache);
		if (i != TABLE_SECTION_BLOCKS)
			checksums += TABLE_CHECKSUM_BYTES *
			    table_piece_count(extent.size);
	}
	reader->seek_index =
	    (struct seek_index){&reader->sections[TABLE_SECTION_SEPARATORS],
		&reader->sections[TABLE_SECTION_KEYS],
		footer->common_prefix_size, NULL, 0, false};
	reader->block_count = footer->sections[TABLE_SECTION_BLOCK_TABLE].size /
	    TABLE_BLOCK_RECORD_BYTES;
	reader->line_count =
	    footer->sections[TABLE_SECTION_INDEX].size / TABLE_LINE_BYTES;
}

/* An average; one that tells wrong costs time and nothing else. */
static uint32_t
average(uint64_t bytes, uint64_t count)
{
	uint64_t average = count == 0 ? 0 : bytes / count;

	return average < UINT32_MAX ? (uint32_t)average : UINT32_MAX;
}

/* Reads and checks the tail: the summary and the sections' checksums. */
static enum status
open_tail(struct table_reader *reader, struct file *file, struct error *err)
{
	const struct table_footer *footer = &reader->footer;
	size_t size = (size_t)footer->tail.size;
	struct slice summary;
	struct slice checksums;

	if (read_exactly(file, footer->tail.offset,
		buffer_reserve(&reader->tail, size), size, err) != STATUS_OK)
		return err->code;
	buffer_commit(&reader->tail, size);
	if (table_tail_decode(footer, buffer_slice(&reader->tail), &summary,
		&checksums, err) != STATUS_OK ||
	    table_summary_decode(summary, &reader->summary, err) != STATUS_OK)
		return err->code;
	reader->summary.number = footer->number;
	reader->summary.size_bytes = footer->file_size;
	reader->summary.has_entry_checksums = footer->salt != 0;
	open_sections(reader, checksums.data);
	reader->entry_bytes =
	    average(reader->summary.raw_bytes, reader->summary.entry_count);
	reader->block_bytes = average(
	    footer->sections[TABLE_SECTION_BLOCKS].size, reader->block_count);
	/*
	 * Lookups come from anywhere: reading ahead around each would bring in
	 * many pages for one entry. Iterators ask for what they will need.
	 */
	(void)madvise(
	    (void *)(uintptr_t)reader->map, reader->map_size, MADV_RANDOM);
	return STATUS_OK;
}

enum status
table_reader_rank(struct table_reader *reader, struct slice key, uint64_t *out,
    struct error *err)
{
	uint64_t entry_count = reader->summary.entry_count;
	struct seek_place place;

	*out = 0;
	if (reader->block_count == 0 ||
	    slice_compare(key, buffer_slice(&reader->summary.first_key)) <= 0)
		return STATUS_OK;
	if (seek_index_find(&reader->seek_index, key, NULL, &place, err) !=
	    STATUS_OK)
		return table_reader_wrap(reader, err);
	*out = (uint64_t)(((double)place.block + place.share / 65536.0) /
	    (double)reader->block_count * (double)entry_count);
	if (*out > entry_count)
		*out = entry_count;
	return STATUS_OK;
}

enum status
table_reader_key_at(struct table_reader *reader, uint64_t rank,
    struct buffer *out, struct error *err)
{
	uint64_t block = (uint64_t)((double)rank /
	    (double)reader->summary.entry_count * (double)reader->block_count);

	if (rank == 0 || block == 0)
		return STATUS_OK;
	if (block >= reader->block_count)
		block = reader->block_count - 1;
	return block == 0 ||
		seek_index_key(&reader->seek_index, block, out, err) ==
		    STATUS_OK
	    ? STATUS_OK
	    : table_reader_wrap(reader, err);
}
