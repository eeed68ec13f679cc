#include "common/engine/lsm/table/table_reader_private.h"

#include <inttypes.h>
#include <string.h>

#include "common/codec/integer.h"
#include "common/engine/lsm/table/block_codec.h"
#include "common/engine/lsm/table/table_block.h"

/* Where a block lies and what is stored there. */
struct stored_block {
	const uint8_t *bytes;
	uint32_t stored_size;
	uint32_t raw_size;
};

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
	if (pin->misses != NULL &&
	    table_reader_expect(reader, pin, offset, size, err) != STATUS_OK)
		return err->code;
	table_section_touch(blocks, offset, size);
	return STATUS_OK;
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
    uint64_t steps, uint32_t bytes, uint32_t *size, struct error *err)
{
	struct stored_block block = {0};
	struct table_section *records =
	    &reader->sections[TABLE_SECTION_BLOCK_TABLE];
	uint64_t first = *next;

	*size = 0;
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

enum status
table_reader_first_entry(struct table_reader *reader, uint64_t number,
    struct table_pin *pin, struct entry *out, struct error *err)
{
	return read_entry(reader, number, 0, pin, out, err) == STATUS_OK
	    ? STATUS_OK
	    : table_reader_wrap(reader, err);
}

enum status
table_reader_entry_at(struct table_reader *reader, double share,
    struct table_pin *pin, struct entry *out, struct error *err)
{
	uint64_t end = reader->sections[TABLE_SECTION_BLOCKS].size;
	uint64_t offset = (uint64_t)(share * (double)end);
	uint64_t start = 0;
	uint64_t low = 0;
	uint64_t high = reader->block_count;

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
	share = (double)(offset - start) / (double)(end - start + 1);
	return read_entry(reader, low, share, pin, out, err) == STATUS_OK
	    ? STATUS_OK
	    : table_reader_wrap(reader, err);
}
