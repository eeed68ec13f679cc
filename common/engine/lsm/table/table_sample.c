/*
 * table_sample - a random entry of a table.
 *
 * Each entry has one slot in the point index, whatever its size. So a random
 * slot that is not empty is a uniform choice among the entries. The slot is not
 * verified, but the entry is: a damaged slot gives an error or another entry.
 */
#include "common/codec/checksum.h"
#include "common/engine/lsm/table/point_index.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_reader_private.h"

/* More than half of the slots are used, in all but tiny tables. */
#define ATTEMPTS_MAX 64

/* Enough for the header and key of most entries. */
#define HEAD_BYTES 128

/* Returns STATUS_COLD if these bytes of the section are not in memory. */
static enum status
expect_bytes(struct table_reader *reader, struct table_pin *pin,
    enum table_section_id id, uint64_t offset, uint64_t size, struct error *err)
{
	return table_reader_expect_section(reader, pin, id, offset, size,
	    pin->misses != NULL && table_reader_is_due(reader), err);
}

/* A small value is part of the head, and has no checksum of its own. */
static enum status
verify_mapped(struct table_reader *reader, const uint8_t *bytes,
    struct entry *entry, struct error *err)
{
	if (block_value_is_large(entry->value.size))
		entry->unverified_in = reader;
	return table_reader_verify_head(reader, bytes, entry, err);
}

static enum status
read_at_offset(struct table_reader *reader, uint64_t offset,
    struct table_pin *pin, struct entry *out, struct error *err)
{
	const struct table_section *blocks =
	    &reader->sections[TABLE_SECTION_BLOCKS];
	uint64_t size = blocks->size - offset;
	uint32_t next;

	if (offset >= blocks->size)
		return error_set(err, STATUS_CORRUPT, "locator out of bounds");
	if (expect_bytes(reader, pin, TABLE_SECTION_BLOCKS, offset, HEAD_BYTES,
		err) != STATUS_OK)
		return err->code;
	if (size > TABLE_BLOCK_RAW_BYTES_MAX)
		size = TABLE_BLOCK_RAW_BYTES_MAX;
	if (!block_entry_read(
		blocks->data + offset, (uint32_t)size, 0, out, &next))
		return error_set(err, STATUS_CORRUPT, "malformed entry");
	return verify_mapped(reader, blocks->data + offset, out, err);
}

static enum status
read_in_block(struct table_reader *reader, uint32_t locator,
    struct table_pin *pin, struct entry *out, struct error *err)
{
	uint32_t bits = reader->footer.position_bits;
	uint32_t position =
	    (locator & ((UINT32_C(1) << bits) - 1)) * TABLE_ENTRY_ALIGN;
	struct open_block block;
	uint32_t next;

	if (table_reader_block(reader, locator >> bits, pin, &block, err) !=
	    STATUS_OK)
		return err->code;
	if (!block_entry_read(
		block.view.data, block.view.entries_size, position, out, &next))
		return table_reader_block_error(
		    locator >> bits, "malformed entry", err);
	return block.is_mapped
	    ? verify_mapped(reader, block.view.data + position, out, err)
	    : STATUS_OK;
}

enum status
table_reader_sample(struct table_reader *reader, uint64_t random,
    struct table_pin *pin, struct entry *out, enum lookup *found,
    struct error *err)
{
	const uint8_t *lines = reader->sections[TABLE_SECTION_INDEX].data;

	*found = LOOKUP_ABSENT;
	for (unsigned i = 0; i < ATTEMPTS_MAX && reader->line_count > 0; i++) {
		uint64_t bits =
		    checksum64(slice_of(&random, sizeof(random)), i);
		uint64_t offset = TABLE_LINE_BYTES *
		    point_index_home(bits, reader->line_count);
		unsigned slot = (uint32_t)bits % TABLE_LINE_SLOTS;
		uint32_t locator;

		if (expect_bytes(reader, pin, TABLE_SECTION_INDEX, offset,
			TABLE_LINE_BYTES, err) != STATUS_OK)
			return table_reader_wrap(reader, err);
		if (lines[offset + slot] == 0)
			continue;
		locator = point_index_locator(lines + offset, slot);
		if ((table_reader_in_place(reader)
			    ? read_at_offset(reader,
				  (uint64_t)locator * TABLE_ENTRY_ALIGN, pin,
				  out, err)
			    : read_in_block(reader, locator, pin, out, err)) !=
		    STATUS_OK)
			return table_reader_wrap(reader, err);
		*found = LOOKUP_FOUND;
		break;
	}
	return STATUS_OK;
}
