#include "tests/fuzz/table_repair.h"

#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/table/table_footer.h"

#define OFFSET_STORE_ID 8
#define OFFSET_FILE_SIZE 24
#define OFFSET_TAIL 32
#define OFFSET_TAIL_CHECKSUM 48
#define OFFSET_SALT 180
#define OFFSET_CHECKSUM 184
#define OFFSET_VERSION 192
#define OFFSET_FOOTER_BYTES 196
#define OFFSET_MAGIC 200

static void
seal_footer(uint8_t *footer)
{
	u64_store(footer + OFFSET_CHECKSUM,
	    checksum64(slice_of(footer, OFFSET_CHECKSUM),
		table_seed(u64_load(footer), TABLE_SEED_FOOTER, 0)));
}

void
table_repair_footer(
    uint8_t *footer, uint64_t size, uint64_t number, const uint8_t *store_id)
{
	uint64_t tail_size = u64_load(footer + OFFSET_TAIL + 8);

	u64_store(footer, number);
	memcpy(footer + OFFSET_STORE_ID, store_id, TABLE_STORE_ID_BYTES);
	u64_store(footer + OFFSET_FILE_SIZE, size);
	if (tail_size <= size - TABLE_FOOTER_BYTES)
		u64_store(footer + OFFSET_TAIL,
		    size - TABLE_FOOTER_BYTES - tail_size);
	u32_store(footer + OFFSET_VERSION,
	    u32_load(footer + OFFSET_SALT) != 0 ? TABLE_FORMAT_VERSION
						: TABLE_FORMAT_VERSION_TYPES);
	u32_store(footer + OFFSET_FOOTER_BYTES, TABLE_FOOTER_BYTES);
	u64_store(footer + OFFSET_MAGIC, TABLE_MAGIC);
	seal_footer(footer);
}

/* The checksums of a section's pieces, to where they belong. */
static void
repair_section(uint8_t *bytes, const struct table_footer *footer, unsigned id,
    uint8_t *checksums)
{
	struct table_extent extent = footer->sections[id];

	for (uint64_t at = 0; at < extent.size; at += TABLE_PIECE_BYTES) {
		uint64_t left = extent.size - at;
		size_t size =
		    left < TABLE_PIECE_BYTES ? (size_t)left : TABLE_PIECE_BYTES;

		u32_store(checksums,
		    checksum32(slice_of(bytes + extent.offset + at, size),
			table_seed(
			    footer->number, id, at / TABLE_PIECE_BYTES)));
		checksums += TABLE_CHECKSUM_BYTES;
	}
}

static void
repair_sections(uint8_t *bytes, const struct table_footer *footer)
{
	const struct table_extent *sections = footer->sections;
	uint8_t *tail = bytes + footer->tail.offset;
	uint64_t pieces = table_tail_piece_count(footer);
	uint8_t *checksums;

	/* First, since they have checksums of their own in the tail. */
	repair_section(bytes, footer, TABLE_SECTION_BLOCKS,
	    bytes + sections[TABLE_SECTION_PAGE_SUMS].offset);
	if (footer->tail.size < 4 || u32_load(tail) > footer->tail.size - 4 ||
	    pieces >
		(footer->tail.size - 4 - u32_load(tail)) / TABLE_CHECKSUM_BYTES)
		return;
	checksums = tail + 4 + u32_load(tail);
	for (unsigned id = TABLE_SECTION_BLOCKS + 1; id < TABLE_SECTION_COUNT;
	     id++) {
		repair_section(bytes, footer, id, checksums);
		checksums +=
		    TABLE_CHECKSUM_BYTES * table_piece_count(sections[id].size);
	}
}

void
table_repair(
    uint8_t *bytes, size_t size, uint64_t number, const uint8_t *store_id)
{
	uint8_t *end = bytes + size - TABLE_FOOTER_BYTES;
	struct table_footer footer;
	struct error err;

	if (size < TABLE_FOOTER_BYTES)
		return;
	table_repair_footer(end, size, number, store_id);
	if (table_footer_decode(end, size, &footer, &err) != STATUS_OK)
		return;
	repair_sections(bytes, &footer);
	u64_store(end + OFFSET_TAIL_CHECKSUM,
	    checksum64(
		slice_of(bytes + footer.tail.offset, (size_t)footer.tail.size),
		table_seed(number, TABLE_SEED_TAIL, 0)));
	seal_footer(end);
}
