#include "tests/support/formats/old_table.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/table/block_codec.h"
#include "common/engine/lsm/table/point_index.h"
#include "common/engine/lsm/table/seek_index.h"
#include "common/engine/lsm/table/table_block.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/file.h"

struct old_table {
	struct table_footer footer;
	struct table_summary *summary;
	struct buffer sections[TABLE_SECTION_COUNT];
	size_t block_bytes;
	struct buffer block; /* the entries of the block in progress */
	struct buffer places; /* and their positions, as u16 */
	struct buffer last_key;
	struct seek_index_builder separators;
	uint64_t line_count;
};

static void
append_zeroes(struct buffer *out, size_t size)
{
	while (size-- > 0)
		buffer_append_byte(out, 0);
}

static void
finish_block(struct old_table *table)
{
	struct buffer *blocks = &table->sections[TABLE_SECTION_BLOCKS];
	struct buffer *records = &table->sections[TABLE_SECTION_BLOCK_TABLE];
	struct block_codec *codec = block_codec_create();
	size_t count = buffer_size(&table->places) / 2;
	size_t stored_size = 0;
	struct slice raw;

	buffer_append_slice(&table->block, buffer_slice(&table->places));
	append_zeroes(&table->block, count % 2 == 0 ? 2 : 0);
	u16_store(buffer_reserve(&table->block, 2), (uint16_t)count);
	buffer_commit(&table->block, 2);
	raw = buffer_slice(&table->block);
	u64_append(records, buffer_size(blocks));
	if (table->footer.compression != COMPRESSION_NONE)
		stored_size = block_codec_encode(codec,
		    table->footer.compression, raw,
		    buffer_reserve(blocks, raw.size), raw.size - raw.size / 8);
	if (stored_size == 0 || stored_size == raw.size) {
		stored_size = raw.size;
		buffer_append_slice(blocks, raw);
	} else {
		buffer_commit(blocks, stored_size);
	}
	u32_append(records, (uint32_t)stored_size);
	u32_append(records, (uint32_t)raw.size);
	table->summary->raw_bytes += raw.size;
	buffer_clear(&table->block, SIZE_MAX);
	buffer_clear(&table->places, SIZE_MAX);
	block_codec_close(codec);
}

/* Without a checksum, a line of the point index uses all its slots. */
static void
index_key(struct old_table *table, uint64_t hash, uint64_t locator)
{
	for (uint64_t number = point_index_home(hash, table->line_count);;
	     number = (number + 1) % table->line_count) {
		uint8_t *line = table->sections[TABLE_SECTION_INDEX].data +
		    number * TABLE_LINE_BYTES;
		uint8_t *marks = line + TABLE_LINE_MARKS_OFFSET;
		uint8_t *slot = memchr(line, 0, TABLE_LINE_SLOTS);

		if (slot != NULL) {
			*slot = point_index_fingerprint(hash);
			u32_store(line + TABLE_LINE_LOCATORS_OFFSET +
				4 * (slot - line),
			    (uint32_t)locator);
			return;
		}
		u32_store(marks, u32_load(marks) | point_index_mark(hash));
	}
}

static void
add_entry(struct old_table *table, const struct entry *entry)
{
	size_t count = buffer_size(&table->places) / 2;
	size_t size = block_entry_size(entry, false);
	uint32_t bits = table->footer.position_bits;
	size_t place;

	if (count > 0 &&
	    buffer_size(&table->block) + size +
		    table_block_array_size(count + 1) >
		table->block_bytes) {
		finish_block(table);
		CHECK(seek_index_add(&table->separators,
		    buffer_slice(&table->last_key), entry->key));
	}
	place = buffer_size(&table->block) / TABLE_ENTRY_ALIGN;
	index_key(table, hash64(entry->key),
	    place +
		(bits == 0
			? buffer_size(&table->sections[TABLE_SECTION_BLOCKS]) /
			    TABLE_ENTRY_ALIGN
			: buffer_size(
			      &table->sections[TABLE_SECTION_BLOCK_TABLE]) /
				TABLE_BLOCK_RECORD_BYTES
			    << bits));
	u16_store(buffer_reserve(&table->places, 2), (uint16_t)place);
	buffer_commit(&table->places, 2);
	block_entry_write(buffer_reserve(&table->block, size), entry, false);
	buffer_commit(&table->block, size);
	buffer_replace(&table->last_key, entry->key);
	table->footer.has_types |= value_type_has_header(entry->type);
}

static void
add_entries(struct old_table *table, const char *path,
    const struct table_options *options)
{
	struct deadline_gatherer *deadlines =
	    deadline_gatherer_create(options->clock_ms);
	struct table_reader *reader;
	struct iterator *it;
	struct error err;

	CHECK(table_reader_open(path, options->number, options->store_id, 0,
		  NULL, &reader, &err) == STATUS_OK);
	it = table_iterator_create(reader);
	CHECK(iterator_seek(it, SLICE_EMPTY, &err) == STATUS_OK);
	while (it->valid) {
		add_entry(table, &it->entry);
		if (it->entry.deadline_ms != 0)
			deadline_gatherer_add(deadlines, it->entry.deadline_ms,
			    block_entry_size(&it->entry, false));
		CHECK(iterator_next(it, &err) == STATUS_OK);
	}
	if (buffer_size(&table->places) > 0)
		finish_block(table);
	if (table->summary->expiring_count > 0)
		table->summary->deadlines = deadline_gatherer_finish(deadlines);
	deadline_gatherer_close(deadlines);
	iterator_close(it);
	table_reader_close(reader);
}

/* Lays out the sections, the tail and the footer. */
static void
assemble(struct old_table *table, struct buffer *file)
{
	struct table_footer *footer = &table->footer;
	struct buffer checksums = {0};
	struct buffer summary = {0};

	for (unsigned id = 0; id < TABLE_SECTION_COUNT; id++) {
		struct slice bytes = buffer_slice(&table->sections[id]);

		append_zeroes(file, -buffer_size(file) % TABLE_SECTION_ALIGN);
		footer->sections[id] =
		    (struct table_extent){buffer_size(file), bytes.size};
		buffer_append_slice(file, bytes);
		for (size_t at = 0; at < bytes.size; at += TABLE_PIECE_BYTES)
			u32_append(id == TABLE_SECTION_BLOCKS
				? &table->sections[TABLE_SECTION_PAGE_SUMS]
				: &checksums,
			    checksum32(slice_of(bytes.data + at,
					   u64_min(bytes.size - at,
					       TABLE_PIECE_BYTES)),
				table_seed(footer->number, id,
				    at / TABLE_PIECE_BYTES)));
		buffer_deinit(&table->sections[id]);
	}
	footer->tail.offset = buffer_size(file);
	table_summary_encode(table->summary, &summary);
	sized_append(file, buffer_slice(&summary));
	buffer_append_slice(file, buffer_slice(&checksums));
	footer->tail.size = buffer_size(file) - footer->tail.offset;
	footer->tail_checksum = checksum64(
	    slice_of(file->data + footer->tail.offset, footer->tail.size),
	    table_seed(footer->number, TABLE_SEED_TAIL, 0));
	footer->file_size = buffer_size(file) + TABLE_FOOTER_BYTES;
	table_footer_encode(footer, buffer_reserve(file, TABLE_FOOTER_BYTES));
	buffer_commit(file, TABLE_FOOTER_BYTES);
	buffer_deinit(&checksums);
	buffer_deinit(&summary);
}

void
old_table_convert(const char *path, const struct table_options *options,
    struct table_summary *summary)
{
	bool is_compressed = options->compression != COMPRESSION_NONE;
	unsigned line_load = is_compressed ? 10 : 8;
	struct old_table table = {.summary = summary,
	    .block_bytes = options->block_bytes != 0 ? options->block_bytes
		: is_compressed ? TABLE_BLOCK_BYTES_COMPRESSED
				: TABLE_BLOCK_BYTES_DEFAULT,
	    .line_count =
		point_index_line_count(summary->entry_count, line_load)};
	const struct table_extent *ranges =
	    &table.footer.sections[TABLE_SECTION_RANGES];
	struct buffer file = {0};
	struct error err;

	CHECK(file_read_whole(file_system_real(), path, 1 << 30, &file, &err) ==
	    STATUS_OK);
	CHECK(table_footer_decode(file.data + file.end - TABLE_FOOTER_BYTES,
		  file.end, &table.footer, &err) == STATUS_OK);
	buffer_append(&table.sections[TABLE_SECTION_RANGES],
	    file.data + ranges->offset, ranges->size);
	append_zeroes(&table.sections[TABLE_SECTION_INDEX],
	    table.line_count * TABLE_LINE_BYTES);
	table.footer.salt = 0;
	table.footer.has_types = false;
	summary->has_entry_checksums = false;
	summary->raw_bytes = 0;
	add_entries(&table, path, options);
	table.footer.common_prefix_size = seek_index_finish(&table.separators,
	    &table.sections[TABLE_SECTION_SEPARATORS],
	    &table.sections[TABLE_SECTION_KEYS]);
	buffer_clear(&file, SIZE_MAX);
	assemble(&table, &file);
	summary->size_bytes = buffer_size(&file);
	CHECK(file_put(file_system_real(), path, buffer_slice(&file), &err) ==
	    STATUS_OK);
	buffer_deinit(&file);
	buffer_deinit(&table.block);
	buffer_deinit(&table.places);
	buffer_deinit(&table.last_key);
	seek_index_builder_deinit(&table.separators);
}
