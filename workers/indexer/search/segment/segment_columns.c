#include "workers/indexer/search/segment/segment_columns.h"

#include "common/base/arithmetic.h"
#include "common/base/text.h"

#define BLOCK_CELLS 32U
#define CELL_IS_CUT 0x40U
#define CELL_IS_LOADED_FORM 0x80U

static const struct entry_name least_name = {.kind = SEGMENT_LEAST_SEQUENCES};

/* Returns log2 of the integers in a block. Scoring reads most lengths. */
static unsigned
block_bits(enum segment_entry_kind kind)
{
	return kind == SEGMENT_LENGTHS ? 11 : 6;
}

static size_t
width_of(enum segment_entry_kind kind)
{
	return kind == SEGMENT_LENGTHS ? sizeof(uint16_t) : sizeof(uint64_t);
}

static size_t
offset_of(enum segment_entry_kind kind, uint32_t doc)
{
	return (doc & ((1U << block_bits(kind)) - 1)) * width_of(kind);
}

void
column_deinit(struct column *column)
{
	buffer_deinit(&column->block);
}

static inline struct slice
read_block(struct column *column, struct segment *segment, unsigned number,
    struct error *err)
{
	if (column->segment != segment || column->number != number) {
		column->segment = segment;
		column->number = number;
		column->cell_offset = 0;
		buffer_replace(&column->block,
		    segment_get_numbered(
			segment, column->kind, column->field, number, err));
	}
	return buffer_slice(&column->block);
}

struct column
column_of_field(const struct index_field *field)
{
	return (struct column){.field = field->number,
	    .kind = field->type == FIELD_NUMERIC ? SEGMENT_NUMBER_COLUMN
						 : SEGMENT_TEXT_COLUMN};
}

void
column_read_lengths(struct segment *segment, const struct doc_set *docs,
    uint16_t *out, struct error *err)
{
	const uint32_t size = 1U << block_bits(SEGMENT_LENGTHS);

	for (uint32_t first = 0; doc_set_find(docs, &first); first += size) {
		struct slice block = segment_get_numbered(
		    segment, SEGMENT_LENGTHS, 0, first / size, err);
		size_t count = u64_min(size, block.size / sizeof(*out));

		first -= first % size;
		for (size_t i = 0; i < count; i++)
			out[first + i] =
			    u16_load(block.data + i * sizeof(*out));
	}
}

uint32_t
column_read_least_sequences(
    struct segment *segment, uint64_t *out, struct error *err)
{
	struct slice list = segment_get(segment, &least_name, err);
	uint32_t count = 0;

	while (count < SEGMENT_DOCUMENTS_MAX / SEQUENCE_BLOCK_DOCUMENTS &&
	    u64_take(&list, &out[count]))
		count++;
	return count;
}

uint64_t
column_get_integer(struct column *column, struct segment *segment, uint32_t doc,
    struct error *err)
{
	struct slice block = read_block(
	    column, segment, doc >> block_bits(SEGMENT_NUMBER_COLUMN), err);
	size_t at = offset_of(SEGMENT_NUMBER_COLUMN, doc);

	return at + sizeof(uint64_t) <= block.size ? u64_load(block.data + at)
						   : 0;
}

bool
column_get_cell(struct column *column, struct segment *segment, uint32_t doc,
    struct column_cell *out, struct error *err)
{
	struct slice block =
	    read_block(column, segment, doc / BLOCK_CELLS, err);
	struct slice rest = block;
	uint8_t head;

	if (block.size > 0 &&
	    block.data[column->cell_offset] % BLOCK_CELLS <= doc % BLOCK_CELLS)
		rest = text_behind(block, column->cell_offset);
	for (size_t at = block.size - rest.size;
	     u8_take(&rest, &head) && varint_sized_take(&rest, &out->text);
	     at = block.size - rest.size) {
		if (head % BLOCK_CELLS != doc % BLOCK_CELLS)
			continue;
		column->cell_offset = at;
		out->is_cut = (head & CELL_IS_CUT) != 0;
		out->is_loaded_form = (head & CELL_IS_LOADED_FORM) != 0;
		return true;
	}
	return false;
}

struct slice
column_get_key(struct column *column, struct segment *segment, uint32_t doc,
    struct error *err)
{
	struct column_cell cell;

	if (column_get_cell(column, segment, doc, &cell, err))
		return cell.text;
	segment_fail(segment, "a document has no key", err);
	return SLICE_EMPTY;
}

void
column_add_integer(struct segment *segment, enum segment_entry_kind kind,
    unsigned field, uint64_t value)
{
	uint32_t doc = segment->document_count - 1;
	size_t at = offset_of(kind, doc);
	uint8_t suffix[2];
	struct entry_name name = {
	    kind, field, entry_number_suffix(suffix, doc >> block_bits(kind))};
	struct map_entry *entry =
	    entry_map_extend(&segment->entries, &name, width_of(kind));

	/* Earlier documents have no value. */
	if (entry->size <= at)
		(void)segment_append(
		    segment, &name, at + width_of(kind) - entry->size);
	if (kind == SEGMENT_LENGTHS)
		u16_store(
		    entry->data + at, (uint16_t)u64_min(value, UINT16_MAX));
	else
		u64_store(entry->data + at, value);
}

void
column_add_sequence(struct segment *segment, uint64_t sequence)
{
	size_t at = (segment->document_count - 1) / SEQUENCE_BLOCK_DOCUMENTS *
	    sizeof(sequence);
	struct map_entry *entry =
	    entry_map_extend(&segment->entries, &least_name, 0);

	column_add_integer(
	    segment, SEGMENT_NUMBER_COLUMN, SEGMENT_OWN_FIELD, sequence);
	if (entry->size <= at)
		(void)segment_append(
		    segment, &least_name, at + sizeof(sequence) - entry->size);
	else
		sequence = u64_min(sequence, u64_load(entry->data + at));
	u64_store(entry->data + at, sequence);
}

void
column_add_cell(struct segment *segment, enum segment_entry_kind kind,
    unsigned field, const struct column_cell *cell)
{
	uint32_t doc = segment->document_count - 1;
	size_t size = cell->text.size;
	uint8_t suffix[2];
	struct entry_name name = {
	    kind, field, entry_number_suffix(suffix, doc / BLOCK_CELLS)};
	uint8_t *item =
	    segment_append(segment, &name, 1 + varint_size(size) + size);

	*item++ =
	    (uint8_t)(doc % BLOCK_CELLS | (cell->is_cut ? CELL_IS_CUT : 0) |
		(cell->is_loaded_form ? CELL_IS_LOADED_FORM : 0));
	item += varint_store(item, size);
	if (size > 0)
		memcpy(item, cell->text.data, size);
}
