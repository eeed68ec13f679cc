/*
 * Opening reads and checks the end of the file, and locates the sections. After
 * that, blocks are reached through the mapping: a plain block is used where it
 * lies, and a compressed one is verified, decompressed and cached. Point reads
 * (table_lookup.c) and iterators (table_iterator.c) build on this.
 */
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
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_reader_private.h"
#include "common/os/file.h"

/* The codec, the overhead of malloc(), and the kernel's record of a mapping. */
#define SMALL_PARTS_BYTES 1024U
#define PAGE_TABLE_ENTRY_BYTES 8U

/* Where a block lies and what is stored there. */
struct stored_block {
	const uint8_t *bytes;
	uint32_t stored_size;
	uint32_t raw_size;
};

static enum status open_file(struct table_reader *reader, struct file *file,
    uint64_t size_bytes, struct error *err);
static enum status check_identity(const struct table_reader *reader,
    uint64_t number, const uint8_t *store_id, struct error *err);
static enum status
open_tail(struct table_reader *reader, struct file *file, struct error *err);
static enum status read_exactly(struct file *file, uint64_t offset, void *bytes,
    size_t size, struct error *err);
static void
open_sections(struct table_reader *reader, const uint8_t *checksums);
static uint32_t average(uint64_t bytes, uint64_t count);
static enum status verify_block(struct table_reader *reader, uint64_t number,
    const struct stored_block *block, struct error *err);
static enum status decompress(struct table_reader *reader, uint64_t number,
    const struct stored_block *block, struct table_pin *pin, struct error *err);
static enum status open_decompressed(uint64_t number,
    const struct table_pin *pin, struct open_block *out, struct error *err);
static enum status open_mapped(struct table_reader *reader, uint64_t number,
    const struct stored_block *block, struct open_block *out,
    struct error *err);
static enum status read_entry(struct table_reader *reader, uint64_t number,
    double share, struct table_pin *pin, struct entry *out, struct error *err);

/* Reads record `number`, unverified; false if it is out of bounds. */
static inline bool
read_record(const struct table_reader *reader, uint64_t number,
    struct stored_block *out)
{
	const uint8_t *record =
	    reader->sections[TABLE_SECTION_BLOCK_TABLE].data +
	    number * TABLE_BLOCK_RECORD_BYTES;
	uint64_t offset = u64_load(record);
	uint64_t end = reader->sections[TABLE_SECTION_BLOCKS].size;

	out->stored_size = u32_load(record + 8);
	out->raw_size = u32_load(record + 12);
	if (offset > end || out->stored_size > out->raw_size ||
	    out->raw_size > TABLE_BLOCK_RAW_BYTES_MAX || out->stored_size < 2 ||
	    (uint64_t)out->stored_size +
		    table_block_checksum_size(&reader->footer) >
		end - offset)
		return false;
	out->bytes = reader->map + offset;
	/* Offsets into the file lead nowhere in a compressed block. */
	return !table_reader_in_place(reader) ||
	    out->stored_size == out->raw_size;
}

/* Reads the record of block `number`, which verify_block() verifies later. */
static inline enum status
find_block(struct table_reader *reader, uint64_t number,
    struct stored_block *out, struct error *err)
{
	if (number >= reader->block_count)
		return table_reader_block_error(
		    number, "block number out of range", err);
	if (!read_record(reader, number, out))
		return table_reader_block_error(
		    number, "malformed block record", err);
	return STATUS_OK;
}

/* Before the first read of a block: STATUS_COLD if it is not in memory. */
static inline enum status
touch_block(struct table_reader *reader, const struct stored_block *block,
    struct table_pin *pin, struct error *err)
{
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];
	uint64_t offset = (uint64_t)(block->bytes - blocks->data);
	uint64_t size =
	    block->stored_size + table_block_checksum_size(&reader->footer);

	if (LIKELY(table_section_is_touched(blocks, offset) &&
		table_section_is_touched(blocks, offset + size - 1)))
		return STATUS_OK;
	return table_reader_expect_section(
	    reader, pin, TABLE_SECTION_BLOCKS, offset, size, false, err);
}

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

uint64_t
table_reader_block_offset(const struct table_reader *reader, uint64_t number)
{
	return u64_load(reader->sections[TABLE_SECTION_BLOCK_TABLE].data +
	    number * TABLE_BLOCK_RECORD_BYTES);
}

enum status
table_reader_block_error(uint64_t number, const char *what, struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "block %" PRIu64 ": %s", number, what);
}

void
table_reader_fetch_block(
    const struct table_reader *reader, const struct seek_place *place)
{
	struct stored_block block;
	uint64_t guess;

	if (place->block >= reader->block_count ||
	    !read_record(reader, place->block, &block))
		return;
	guess = (uint64_t)block.raw_size * place->share >> 16;
	__builtin_prefetch(block.bytes + block.raw_size - 2);
	__builtin_prefetch(block.bytes + guess);
	if (guess > reader->entry_bytes)
		table_reader_fetch(
		    reader, block.bytes + guess - reader->entry_bytes);
	table_reader_fetch(reader, block.bytes + guess);
}

void
table_reader_fetch_end(const struct table_reader *reader, uint64_t number)
{
	struct stored_block block;

	if (number < reader->block_count && read_record(reader, number, &block))
		__builtin_prefetch(block.bytes + block.raw_size - 2);
}

enum status
table_reader_block(struct table_reader *reader, uint64_t number,
    struct table_pin *pin, struct open_block *out, struct error *err)
{
	struct block_cache *cache = reader->cache;
	struct table_block *cached = NULL;
	struct stored_block block = {0};

	if (find_block(reader, number, &block, err) != STATUS_OK)
		return err->code;
	if (block.stored_size == block.raw_size)
		return touch_block(reader, &block, pin, err) == STATUS_OK
		    ? open_mapped(reader, number, &block, out, err)
		    : err->code;
	if (cache != NULL)
		cached = block_cache_find(cache, reader->id, (uint32_t)number);
	if (cached != NULL) {
		table_pin_release(pin);
		pin->block = cached;
	} else {
		/* The cache would be charged for a pin's spare memory. */
		if (cache != NULL)
			table_pin_release(pin);
		if (decompress(reader, number, &block, pin, err) != STATUS_OK)
			return err->code;
		if (cache != NULL)
			block_cache_add(cache, pin->block, reader->id,
			    (uint32_t)number, &reader->cached);
	}
	return open_decompressed(number, pin, out, err);
}

enum status
table_reader_block_afresh(struct table_reader *reader, uint64_t number,
    struct table_pin *pin, struct open_block *out, struct error *err)
{
	struct stored_block block = {0};

	if (find_block(reader, number, &block, err) != STATUS_OK)
		return err->code;
	if (block.stored_size == block.raw_size)
		return open_mapped(reader, number, &block, out, err);
	if (decompress(reader, number, &block, pin, err) != STATUS_OK)
		return err->code;
	return open_decompressed(number, pin, out, err);
}

enum status
table_reader_find_large(struct table_reader *reader, uint64_t *next,
    uint64_t steps, uint32_t bytes, struct table_pin *pin, uint32_t *size,
    struct error *err)
{
	struct stored_block block = {0};
	struct table_section *records =
	    &reader->sections[TABLE_SECTION_BLOCK_TABLE];
	uint64_t first = *next;

	*size = 0;
	if (table_reader_expect_section(reader, pin, TABLE_SECTION_BLOCK_TABLE,
		first * TABLE_BLOCK_RECORD_BYTES,
		steps * TABLE_BLOCK_RECORD_BYTES, true, err) != STATUS_OK)
		return err->code;
	for (; *size == 0 && steps > 0 && *next < reader->block_count;
	     steps--) {
		if (find_block(reader, (*next)++, &block, err) != STATUS_OK)
			return table_reader_wrap(reader, err);
		if (block.raw_size > bytes)
			*size = block.raw_size;
	}
	if (!table_section_verify(records, first * TABLE_BLOCK_RECORD_BYTES,
		(*next - first) * TABLE_BLOCK_RECORD_BYTES)) {
		table_section_error(records, err);
		return table_reader_wrap(reader, err);
	}
	if (*size == 0 && *next == reader->block_count)
		*next = 0;
	return STATUS_OK;
}

enum status
table_reader_first_entry(struct table_reader *reader, uint64_t number,
    struct table_pin *pin, struct entry *out, struct error *err)
{
	struct stored_block block = {0};

	if (find_block(reader, number, &block, err) != STATUS_OK ||
	    touch_block(reader, &block, pin, err) != STATUS_OK ||
	    read_entry(reader, number, 0, pin, out, err) != STATUS_OK)
		return table_reader_wrap(reader, err);
	return STATUS_OK;
}

enum status
table_reader_entry_at(struct table_reader *reader, double share,
    struct table_pin *pin, struct entry *out, double *end_share,
    struct error *err)
{
	const uint64_t size = reader->sections[TABLE_SECTION_BLOCKS].size;
	uint64_t end = size;
	uint64_t offset = (uint64_t)(share * (double)end);
	uint64_t start = 0;
	uint64_t low = 0;
	uint64_t high = reader->block_count;
	struct stored_block block = {0};

	if (table_reader_expect_section(reader, pin, TABLE_SECTION_BLOCK_TABLE,
		0, high * TABLE_BLOCK_RECORD_BYTES, false, err) != STATUS_OK)
		return err->code;
	/* The records are not verified: a wrong one leads to another block. */
	while (low + 1 < high) {
		uint64_t middle = low + (high - low) / 2;
		uint64_t at = table_reader_block_offset(reader, middle);

		if (at <= offset) {
			low = middle;
			start = at;
		} else {
			high = middle;
			end = at;
		}
	}
	if (find_block(reader, low, &block, err) != STATUS_OK ||
	    (pin->misses != NULL &&
		touch_block(reader, &block, pin, err) != STATUS_OK) ||
	    read_entry(reader, low,
		(double)(offset - start) / (double)(end - start + 1), pin, out,
		err) != STATUS_OK)
		return table_reader_wrap(reader, err);
	/* A value that exceeds a block has one of its own. */
	*end_share = out->value.size > TABLE_BLOCK_BYTES_MAX
	    ? (double)end / (double)size
	    : share;
	return STATUS_OK;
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

/*
 * Verifies the record of a block, and the stored bytes that have no checksums
 * of their own: all of a compressed block, else the number of its entries.
 */
static enum status
verify_block(struct table_reader *reader, uint64_t number,
    const struct stored_block *block, struct error *err)
{
	struct table_section *records =
	    &reader->sections[TABLE_SECTION_BLOCK_TABLE];
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];
	uint64_t offset = (uint64_t)(block->bytes - reader->map);
	const uint8_t *end = block->bytes + block->stored_size;
	uint32_t salt = reader->footer.salt;

	if (salt != 0)
		return table_checksum_block(salt, offset, number,
			   slice_of(block->bytes, block->stored_size),
			   block->raw_size) == u32_load(end)
		    ? STATUS_OK
		    : table_reader_mismatch(reader, "block", block->bytes, err);
	if (!table_section_verify(records, number * TABLE_BLOCK_RECORD_BYTES,
		TABLE_BLOCK_RECORD_BYTES))
		return table_section_error(records, err);
	if (block->stored_size == block->raw_size)
		return table_reader_verify_pages(reader, end - 2, 2, err);
	/* The cache gets the decompressed block, and needs no copy of these. */
	return table_section_check(blocks, offset, block->stored_size)
	    ? STATUS_OK
	    : table_section_error(blocks, err);
}

/*
 * Decompresses into a block that the pin owns from the start: should the read
 * be cut off by a jump (bus_guard), nothing is lost and nothing half-made is
 * in the cache.
 */
static enum status
decompress(struct table_reader *reader, uint64_t number,
    const struct stored_block *block, struct table_pin *pin, struct error *err)
{
	uint64_t offset = (uint64_t)(block->bytes - reader->map);
	uint8_t *raw = table_pin_room(pin, block->raw_size);
	bool is_decoded;

	if ((pin->misses != NULL ||
		(table_reader_crosses(offset, block->stored_size) &&
		    table_reader_is_due(reader))) &&
	    table_reader_expect(reader, pin, offset,
		block->stored_size + table_block_checksum_size(&reader->footer),
		err) != STATUS_OK)
		return err->code;
	is_decoded = block_codec_decode(reader->codec,
	    reader->footer.compression,
	    slice_of(block->bytes, block->stored_size), raw, block->raw_size);
	if (verify_block(reader, number, block, err) != STATUS_OK)
		return err->code;
	return is_decoded
	    ? STATUS_OK
	    : table_reader_block_error(number, "cannot be decompressed", err);
}

static enum status
open_decompressed(uint64_t number, const struct table_pin *pin,
    struct open_block *out, struct error *err)
{
	out->is_mapped = false;
	return block_view_open(
		   slice_of(pin->block->data, pin->block->size), &out->view)
	    ? STATUS_OK
	    : table_reader_block_error(number, "malformed", err);
}

static enum status
open_mapped(struct table_reader *reader, uint64_t number,
    const struct stored_block *block, struct open_block *out, struct error *err)
{
	bool is_open = block_view_open(
	    slice_of(block->bytes, block->raw_size), &out->view);

	out->is_mapped = true;
	if (verify_block(reader, number, block, err) != STATUS_OK)
		return err->code;
	return is_open ? STATUS_OK
		       : table_reader_block_error(number, "malformed", err);
}

/* Reads the entry that has `share` of the block's bytes before it. */
static enum status
read_entry(struct table_reader *reader, uint64_t number, double share,
    struct table_pin *pin, struct entry *out, struct error *err)
{
	struct open_block block;
	uint8_t *key;
	uint32_t position;
	uint32_t next = 0;

	if (table_reader_block_afresh(reader, number, pin, &block, err) !=
	    STATUS_OK)
		return err->code;
	do {
		position = next;
		if (!block_entry_read(block.view.data, block.view.entries_size,
			position, out, &next))
			return table_reader_block_error(
			    number, "malformed entry", err);
	} while (next < share * block.view.entries_size);
	if (!block.is_mapped)
		return STATUS_OK;
	key = table_pin_room(pin, out->key.size);
	memcpy(key, out->key.data, out->key.size);
	out->key.data = key;
	return table_reader_verify_head(
	    reader, block.view.data + position, out, err);
}
