#include "common/engine/lsm/table/table_footer.h"

#include <inttypes.h>
#include <stdbool.h>

#include "common/codec/checksum.h"
#include "common/codec/integer.h"

#define OFFSET_STORE_ID 8
#define OFFSET_FILE_SIZE 24
#define OFFSET_TAIL 32
#define OFFSET_TAIL_CHECKSUM 48
#define OFFSET_SECTIONS 56
#define OFFSET_POSITION_BITS 168
#define OFFSET_COMMON_PREFIX 172
#define OFFSET_COMPRESSION 176
#define OFFSET_SALT 180
#define OFFSET_CHECKSUM 184
#define OFFSET_VERSION 192
#define OFFSET_FOOTER_BYTES 196
#define OFFSET_MAGIC 200

static void
extent_store(uint8_t *bytes, struct table_extent extent)
{
	u64_store(bytes, extent.offset);
	u64_store(bytes + 8, extent.size);
}

static struct table_extent
extent_load(const uint8_t *bytes)
{
	return (struct table_extent){u64_load(bytes), u64_load(bytes + 8)};
}

static uint64_t
checksum_of(const uint8_t *bytes)
{
	return checksum64(slice_of(bytes, OFFSET_CHECKSUM),
	    table_seed(u64_load(bytes), TABLE_SEED_FOOTER, 0));
}

enum status
table_tail_decode(const struct table_footer *footer, struct slice tail,
    struct slice *summary, struct slice *checksums, struct error *err)
{
	uint32_t summary_size;

	if (checksum64(tail, table_seed(footer->number, TABLE_SEED_TAIL, 0)) !=
	    footer->tail_checksum)
		return error_set(
		    err, STATUS_CORRUPT, "tail: checksum mismatch");
	if (!u32_take(&tail, &summary_size) ||
	    !bytes_take(&tail, summary_size, summary) ||
	    tail.size != TABLE_CHECKSUM_BYTES * table_tail_piece_count(footer))
		return error_set(
		    err, STATUS_CORRUPT, "tail: inconsistent sizes");
	*checksums = tail;
	return STATUS_OK;
}

/* A table of an older version keeps it when it is renumbered. */
static uint32_t
version_of(const struct table_footer *footer)
{
	if (footer->salt != 0)
		return TABLE_FORMAT_VERSION;
	return footer->has_types ? TABLE_FORMAT_VERSION_TYPES
				 : TABLE_FORMAT_VERSION_MIN;
}

void
table_footer_encode(
    const struct table_footer *footer, uint8_t out[TABLE_FOOTER_BYTES])
{
	u64_store(out, footer->number);
	memcpy(out + OFFSET_STORE_ID, footer->store_id, TABLE_STORE_ID_BYTES);
	u64_store(out + OFFSET_FILE_SIZE, footer->file_size);
	extent_store(out + OFFSET_TAIL, footer->tail);
	u64_store(out + OFFSET_TAIL_CHECKSUM, footer->tail_checksum);
	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++)
		extent_store(
		    out + OFFSET_SECTIONS + 16 * i, footer->sections[i]);
	u32_store(out + OFFSET_POSITION_BITS, footer->position_bits);
	u32_store(out + OFFSET_COMMON_PREFIX, footer->common_prefix_size);
	u32_store(out + OFFSET_COMPRESSION, (uint32_t)footer->compression);
	u32_store(out + OFFSET_SALT, footer->salt);
	u64_store(out + OFFSET_CHECKSUM, checksum_of(out));
	u32_store(out + OFFSET_VERSION, version_of(footer));
	u32_store(out + OFFSET_FOOTER_BYTES, TABLE_FOOTER_BYTES);
	u64_store(out + OFFSET_MAGIC, TABLE_MAGIC);
}

uint64_t
table_tail_piece_count(const struct table_footer *footer)
{
	uint64_t count = 0;

	for (unsigned i = TABLE_SECTION_BLOCKS + 1; i < TABLE_SECTION_COUNT;
	     i++)
		count += table_piece_count(footer->sections[i].size);
	return count;
}

/* Sections in order, aligned, within what the tail and the footer leave. */
static bool
extents_fit(const struct table_footer *footer)
{
	uint64_t end = 0;

	if (footer->tail.size > footer->file_size - TABLE_FOOTER_BYTES ||
	    footer->tail.offset !=
		footer->file_size - TABLE_FOOTER_BYTES - footer->tail.size)
		return false;
	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++) {
		struct table_extent extent = footer->sections[i];

		if (extent.offset % TABLE_SECTION_ALIGN != 0 ||
		    extent.offset < end ||
		    extent.offset > footer->tail.offset ||
		    extent.size > footer->tail.offset - extent.offset)
			return false;
		end = extent.offset + extent.size;
	}
	return true;
}

static bool
sizes_agree(const struct table_footer *footer)
{
	const struct table_extent *sections = footer->sections;
	uint64_t blocks = sections[TABLE_SECTION_BLOCKS].size;
	uint64_t table = sections[TABLE_SECTION_BLOCK_TABLE].size;
	uint64_t separators = sections[TABLE_SECTION_SEPARATORS].size;
	uint64_t lines = sections[TABLE_SECTION_INDEX].size;

	return sections[TABLE_SECTION_BLOCKS].offset == 0 &&
	    sections[TABLE_SECTION_PAGE_SUMS].size ==
	    table_piece_count(blocks) * TABLE_CHECKSUM_BYTES &&
	    (table == 0) == (blocks == 0) &&
	    table % TABLE_BLOCK_RECORD_BYTES == 0 &&
	    separators % TABLE_SEPARATOR_BYTES == 0 &&
	    separators / TABLE_SEPARATOR_BYTES ==
	    (table == 0 ? 0 : table / TABLE_BLOCK_RECORD_BYTES - 1) &&
	    lines % TABLE_LINE_BYTES == 0 && (lines == 0) == (table == 0) &&
	    lines / TABLE_LINE_BYTES <= UINT32_MAX &&
	    footer->position_bits < 32 &&
	    (footer->position_bits == 0) ==
	    (footer->compression == COMPRESSION_NONE) &&
	    footer->common_prefix_size <= sections[TABLE_SECTION_KEYS].size &&
	    footer->tail.size >=
	    table_tail_piece_count(footer) * TABLE_CHECKSUM_BYTES;
}

enum status
table_footer_decode(const uint8_t bytes[TABLE_FOOTER_BYTES], uint64_t file_size,
    struct table_footer *out, struct error *err)
{
	uint32_t version = u32_load(bytes + OFFSET_VERSION);
	uint32_t compression;

	if (u64_load(bytes + OFFSET_MAGIC) != TABLE_MAGIC)
		return error_set(err, STATUS_CORRUPT,
		    "no table footer at the end of the file");
	/* What stands before may mean something else in another version. */
	if (version > TABLE_FORMAT_VERSION)
		return error_set(err, STATUS_VERSION,
		    "format version %" PRIu32 ", this build supports %d",
		    version, TABLE_FORMAT_VERSION);
	if (version < TABLE_FORMAT_VERSION_MIN ||
	    u32_load(bytes + OFFSET_FOOTER_BYTES) != TABLE_FOOTER_BYTES ||
	    u64_load(bytes + OFFSET_CHECKSUM) != checksum_of(bytes))
		return error_set(
		    err, STATUS_CORRUPT, "footer: checksum mismatch");
	out->number = u64_load(bytes);
	memcpy(out->store_id, bytes + OFFSET_STORE_ID, TABLE_STORE_ID_BYTES);
	out->seal = u64_load(bytes + OFFSET_CHECKSUM);
	out->file_size = u64_load(bytes + OFFSET_FILE_SIZE);
	out->tail = extent_load(bytes + OFFSET_TAIL);
	out->tail_checksum = u64_load(bytes + OFFSET_TAIL_CHECKSUM);
	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++)
		out->sections[i] =
		    extent_load(bytes + OFFSET_SECTIONS + 16 * i);
	out->position_bits = u32_load(bytes + OFFSET_POSITION_BITS);
	out->common_prefix_size = u32_load(bytes + OFFSET_COMMON_PREFIX);
	compression = u32_load(bytes + OFFSET_COMPRESSION);
	out->compression = (enum compression)compression;
	out->salt = u32_load(bytes + OFFSET_SALT);
	out->has_types = version >= TABLE_FORMAT_VERSION_TYPES;
	if (version_of(out) != version)
		return error_set(err, STATUS_CORRUPT,
		    "footer: the salt does not match the version");
	if (out->file_size != file_size)
		return error_set(err, STATUS_CORRUPT,
		    "%" PRIu64 " bytes long, but the footer declares %" PRIu64,
		    file_size, out->file_size);
	if (compression >= COMPRESSION_COUNT || !extents_fit(out) ||
	    !sizes_agree(out))
		return error_set(
		    err, STATUS_CORRUPT, "footer: sections do not fit");
	return STATUS_OK;
}
