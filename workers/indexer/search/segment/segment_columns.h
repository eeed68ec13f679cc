/*
 * segment_columns - one value for each document, by the document's number.
 *
 * SEGMENT_NUMBER_COLUMN and SEGMENT_LENGTHS have integers, where 0 means none.
 * SEGMENT_TEXT_COLUMN and SEGMENT_DOCUMENT_KEYS have cells.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_COLUMNS_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_COLUMNS_H

#include "workers/indexer/search/segment/segment.h"
#include "common/protocols/search/definition.h"

struct column_cell {
	struct slice text;
	bool is_cut; /* the value is longer */
	bool is_loaded_form; /* as in struct field_value */
};

/*
 * Reads one column of any segments, which must outlive it. The owner sets the
 * kind and the field, and zeroes the rest.
 */
struct column {
	enum segment_entry_kind kind;
	unsigned field;
	/* The block that was read last: */
	const struct segment *segment;
	unsigned number;
	struct buffer block;
	size_t cell_offset; /* of the cell that was found last */
};

/* Returns the column that has the first value of a field. */
struct column column_of_field(const struct index_field *field);

void column_deinit(struct column *column);

/* Copies the lengths of these documents into `out`, by their numbers. */
void column_read_lengths(struct segment *segment, const struct doc_set *docs,
    uint16_t *out, struct error *err);

/*
 * Copies the least sequence of each SEQUENCE_BLOCK_DOCUMENTS, live or not.
 * Returns the number of blocks.
 */
uint32_t column_read_least_sequences(
    struct segment *segment, uint64_t *out, struct error *err);

/* Reads SEGMENT_NUMBER_COLUMN. */
uint64_t column_get_integer(struct column *column, struct segment *segment,
    uint32_t doc, struct error *err);

/* Returns false if there is no cell. It is borrowed until the next call. */
bool column_get_cell(struct column *column, struct segment *segment,
    uint32_t doc, struct column_cell *out, struct error *err);

/* Returns a document's key from SEGMENT_DOCUMENT_KEYS. */
struct slice column_get_key(struct column *column, struct segment *segment,
    uint32_t doc, struct error *err);

/* These set the value of the newest document. */
void column_add_integer(struct segment *segment, enum segment_entry_kind kind,
    unsigned field, uint64_t value);
void column_add_sequence(struct segment *segment, uint64_t sequence);
void column_add_cell(struct segment *segment, enum segment_entry_kind kind,
    unsigned field, const struct column_cell *cell);

#endif
