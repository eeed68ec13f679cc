#include "common/engine/lsm/table/table_salvage.h"

#include <string.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/table/block_codec.h"
#include "common/engine/lsm/table/table_block.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/engine/lsm/table/table_section.h"
#include "common/os/file.h"

#define FILE_BYTES_MAX ((size_t)16 << 30)
/* Enough to know the checksums of the pages by. */
#define PAGES_COMPARED 64

struct salvage {
	const struct table_salvage_options *options;
	struct table_salvage_report *report;
	struct slice file;
	struct table_footer footer;
	bool has_footer;
	struct slice checksums; /* of pieces; empty if the tail is damaged */
	struct table_section blocks; /* up to the end of the file at most */
	uint64_t block_count; /* 0: not known */
	struct block_codec *codec;
	uint8_t *raw; /* of a compressed block */
	struct buffer last_key;
	bool in_gap;
};

/* Where a block lies. */
struct place {
	uint64_t offset;
	uint32_t stored;
	uint32_t raw;
	uint64_t end; /* where the next block begins */
};

/*
 * An uncompressed block that begins at `offset` and ends before `end`: entries,
 * and behind them their places.
 */
static bool
place_by_shape(const struct salvage *salvage, uint64_t offset, uint64_t end,
    struct place *out)
{
	const uint8_t *bytes = salvage->file.data + offset;
	uint32_t left = end - offset < TABLE_BLOCK_RAW_BYTES_MAX
	    ? (uint32_t)(end - offset)
	    : TABLE_BLOCK_RAW_BYTES_MAX;
	uint32_t position = 0;
	uint32_t last = 0;
	uint32_t count = 0;
	size_t array_size;
	struct entry entry;
	uint32_t next;

	/* The first place is 0, and no entry begins so. */
	while (block_entry_read(bytes, left, position, &entry, &next)) {
		last = position;
		position = next;
		count++;
	}
	array_size = table_block_array_size(count);
	if (count == 0 || position > left || left - position < array_size)
		return false;
	*out = (struct place){offset, position + (uint32_t)array_size,
	    position + (uint32_t)array_size, offset + position + array_size};
	/* A block has a checksum if its entries have one. */
	if ((bytes[0] & TABLE_TAG_CHECKSUM) != 0)
		out->end += TABLE_CHECKSUM_BYTES;
	if (out->end > end)
		return false;
	bytes += position;
	return u16_load(bytes) == 0 &&
	    u16_load(bytes + 2 * (count - 1)) == last / TABLE_ENTRY_ALIGN &&
	    u16_load(bytes + array_size - 2) == count;
}

/* How many of the first pages have the checksums that stand at `offset`. */
static size_t
count_matches(const struct salvage *salvage, uint64_t offset,
    const uint8_t *sums, size_t count)
{
	size_t matches = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t at = offset + i * TABLE_CHECKSUM_BYTES;

		if (at + TABLE_CHECKSUM_BYTES > salvage->file.size)
			break;
		matches += u32_load(salvage->file.data + at) ==
		    u32_load(sums + i * TABLE_CHECKSUM_BYTES);
	}
	return matches;
}

/*
 * Finds the blocks and the checksums of their pages without a footer: where
 * what has the shape of blocks ends, and where most of them stand.
 */
static void
find_blocks(struct salvage *salvage)
{
	uint8_t sums[PAGES_COMPARED * TABLE_CHECKSUM_BYTES];
	uint64_t number = salvage->options->number;
	uint64_t end = 0;
	uint64_t best = 0;
	size_t most = 0;
	size_t count = 0;
	struct place place;

	while (end < salvage->file.size &&
	    place_by_shape(salvage, end, salvage->file.size, &place))
		end = place.end;
	for (uint64_t at = 0; at < end && count < PAGES_COMPARED;
	     at += TABLE_PIECE_BYTES, count++)
		u32_store(sums + count * TABLE_CHECKSUM_BYTES,
		    checksum32(
			slice_of(salvage->file.data + at,
			    end - at < TABLE_PIECE_BYTES ? (size_t)(end - at)
							 : TABLE_PIECE_BYTES),
			table_seed(number, TABLE_SECTION_BLOCKS, count)));
	for (uint64_t at = end - end % TABLE_SECTION_ALIGN;
	     at < salvage->file.size; at += TABLE_SECTION_ALIGN) {
		size_t matches = count_matches(salvage, at, sums, count);

		if (matches > most) {
			most = matches;
			best = at;
		}
	}
	/* Where there are none, nor is a block. */
	if (best + table_piece_count(end) * TABLE_CHECKSUM_BYTES >
	    salvage->file.size)
		most = 0;
	table_section_init(&salvage->blocks, TABLE_SECTION_BLOCKS, number, 0,
	    slice_of(salvage->file.data, most > 0 ? (size_t)end : 0),
	    salvage->file.data + best);
}

/* Finds out how much of the map of the file can be believed. */
static void
read_map(struct salvage *salvage)
{
	const struct table_extent *sections = salvage->footer.sections;
	struct slice file = salvage->file;
	struct slice summary;
	struct error ignored;

	if (file.size < TABLE_FOOTER_BYTES ||
	    table_footer_decode(file.data + file.size - TABLE_FOOTER_BYTES,
		file.size, &salvage->footer, &ignored) != STATUS_OK ||
	    salvage->footer.number != salvage->options->number) {
		find_blocks(salvage);
		return;
	}
	salvage->has_footer = true;
	table_section_init(&salvage->blocks, TABLE_SECTION_BLOCKS,
	    salvage->options->number, 0,
	    slice_of(file.data, (size_t)sections[TABLE_SECTION_BLOCKS].size),
	    file.data + sections[TABLE_SECTION_PAGE_SUMS].offset);
	salvage->block_count =
	    sections[TABLE_SECTION_BLOCK_TABLE].size / TABLE_BLOCK_RECORD_BYTES;
	(void)!table_tail_decode(&salvage->footer,
	    slice_of(file.data + salvage->footer.tail.offset,
		(size_t)salvage->footer.tail.size),
	    &summary, &salvage->checksums, &ignored);
}

/* Whether piece `piece` of a section is as it was written. */
static bool
piece_is_intact(const struct salvage *salvage, unsigned section, uint64_t piece)
{
	struct table_extent extent = salvage->footer.sections[section];
	uint64_t offset = piece * TABLE_PIECE_BYTES;
	uint64_t index = piece;
	uint64_t size;

	for (unsigned i = TABLE_SECTION_BLOCKS + 1; i < section; i++)
		index += table_piece_count(salvage->footer.sections[i].size);
	if (!salvage->has_footer || offset >= extent.size ||
	    TABLE_CHECKSUM_BYTES * (index + 1) > salvage->checksums.size)
		return false;
	size = extent.size - offset;
	if (size > TABLE_PIECE_BYTES)
		size = TABLE_PIECE_BYTES;
	return checksum32(slice_of(salvage->file.data + extent.offset + offset,
			      (size_t)size),
		   table_seed(salvage->options->number, section, piece)) ==
	    u32_load(salvage->checksums.data + TABLE_CHECKSUM_BYTES * index);
}

/* What the block table says of block `number`, if it can be believed. */
static bool
place_by_table(
    const struct salvage *salvage, uint64_t number, struct place *out)
{
	uint64_t offset = number * TABLE_BLOCK_RECORD_BYTES;
	const uint8_t *record;

	if (number >= salvage->block_count ||
	    !piece_is_intact(
		salvage, TABLE_SECTION_BLOCK_TABLE, offset / TABLE_PIECE_BYTES))
		return false;
	record = salvage->file.data +
	    salvage->footer.sections[TABLE_SECTION_BLOCK_TABLE].offset + offset;
	out->offset = u64_load(record);
	out->stored = u32_load(record + 8);
	out->raw = u32_load(record + 12);
	out->end = out->offset + out->stored +
	    table_block_checksum_size(&salvage->footer);
	return out->offset <= salvage->blocks.size && out->stored <= out->raw &&
	    out->raw <= TABLE_BLOCK_RAW_BYTES_MAX &&
	    out->stored <= salvage->blocks.size - out->offset;
}

static void
note_gap(struct salvage *salvage)
{
	if (!salvage->in_gap)
		salvage->options->on_gap(salvage->options->context);
	salvage->in_gap = true;
}

static enum status
give_entry(
    struct salvage *salvage, const struct entry *entry, struct error *err)
{
	if (slice_compare(buffer_slice(&salvage->last_key), entry->key) >= 0) {
		note_gap(salvage);
		return STATUS_OK;
	}
	salvage->in_gap = false;
	if (salvage->options->on_entry(salvage->options->context, entry, err) !=
	    STATUS_OK)
		return err->code;
	buffer_replace(&salvage->last_key, entry->key);
	return STATUS_OK;
}

/*
 * Gives out the entries of raw bytes that checksums vouch for: for all of a
 * block that was compressed, or for pages of the file, in which it lies at
 * `offset`.
 */
static enum status
give_block(struct salvage *salvage, struct slice raw, bool in_file,
    uint64_t offset, struct error *err)
{
	struct table_section *blocks = &salvage->blocks;
	struct block_view view;
	struct entry entry;
	uint32_t next;

	if (!block_view_open(raw, &view) ||
	    (in_file &&
		!table_section_verify(blocks, offset + view.entries_size,
		    raw.size - view.entries_size))) {
		note_gap(salvage);
		return STATUS_OK;
	}
	for (uint32_t i = 0; i < view.count; i++) {
		uint32_t position = block_view_position(&view, i);

		if (!block_entry_read(view.data, view.entries_size, position,
			&entry, &next) ||
		    (in_file &&
			!table_section_verify(blocks, offset + position,
			    (uint64_t)(entry.value.data - view.data) +
				entry.value.size - position))) {
			note_gap(salvage);
			continue;
		}
		if (give_entry(salvage, &entry, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
salvage_block(
    struct salvage *salvage, const struct place *place, struct error *err)
{
	struct slice stored =
	    slice_of(salvage->file.data + place->offset, place->stored);

	if (place->stored == place->raw)
		return give_block(salvage, stored, true, place->offset, err);
	salvage->raw = mem_resize(salvage->raw, place->raw);
	if (!table_section_check(
		&salvage->blocks, place->offset, place->stored) ||
	    !block_codec_decode(salvage->codec, salvage->footer.compression,
		stored, salvage->raw, place->raw)) {
		note_gap(salvage);
		return STATUS_OK;
	}
	return give_block(
	    salvage, slice_of(salvage->raw, place->raw), false, 0, err);
}

static enum status
salvage_blocks(struct salvage *salvage, struct error *err)
{
	uint64_t end = salvage->blocks.size;
	uint64_t offset = 0;
	uint64_t number = 0;

	while (offset < end &&
	    (salvage->block_count == 0 || number < salvage->block_count)) {
		struct place place;

		if (!place_by_table(salvage, number, &place) &&
		    !place_by_shape(salvage, offset, end, &place)) {
			note_gap(salvage);
			/* On with the next that the block table knows. */
			while (++number < salvage->block_count &&
			    !place_by_table(salvage, number, &place))
				;
			if (number >= salvage->block_count)
				return STATUS_OK;
		}
		if (salvage_block(salvage, &place, err) != STATUS_OK)
			return err->code;
		offset = place.end;
		number++;
	}
	/* Without a footer, more may have stood there. */
	if (!salvage->has_footer)
		note_gap(salvage);
	return STATUS_OK;
}

static enum status
salvage_ranges(struct salvage *salvage, struct error *err)
{
	struct table_extent extent =
	    salvage->footer.sections[TABLE_SECTION_RANGES];
	struct slice bytes;

	salvage->report->ranges_lost = true;
	if (!salvage->has_footer)
		return STATUS_OK;
	for (uint64_t i = 0; i < table_piece_count(extent.size); i++) {
		if (!piece_is_intact(salvage, TABLE_SECTION_RANGES, i))
			return STATUS_OK;
	}
	salvage->report->ranges_lost = false;
	bytes =
	    slice_of(salvage->file.data + extent.offset, (size_t)extent.size);
	while (bytes.size > 0) {
		struct range_tombstone range;
		uint32_t start_size;
		uint32_t end_size;

		if (!u64_take(&bytes, &range.sequence) ||
		    !u32_take(&bytes, &start_size) ||
		    !u32_take(&bytes, &end_size) ||
		    !bytes_take(&bytes, start_size, &range.start) ||
		    !bytes_take(&bytes, end_size, &range.end)) {
			salvage->report->ranges_lost = true;
			return STATUS_OK;
		}
		if (salvage->options->on_range(
			salvage->options->context, &range, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
table_salvage(const struct table_salvage_options *options,
    struct table_salvage_report *out, struct error *err)
{
	struct salvage salvage = {.options = options, .report = out};
	struct buffer content = {0};
	enum status status;

	*out = (struct table_salvage_report){0};
	status = file_read_whole(
	    file_system_real(), options->path, FILE_BYTES_MAX, &content, err);
	if (status == STATUS_OK) {
		salvage.file = buffer_slice(&content);
		salvage.codec = block_codec_create();
		read_map(&salvage);
		status = salvage_blocks(&salvage, err);
		if (status == STATUS_OK)
			status = salvage_ranges(&salvage, err);
		block_codec_close(salvage.codec);
	}
	table_section_deinit(&salvage.blocks);
	mem_free(salvage.raw);
	buffer_deinit(&salvage.last_key);
	buffer_deinit(&content);
	return status;
}
