/*
 * row_value - a value in an expression, or in a row of FT.AGGREGATE.
 *
 * Ownership  The text is borrowed.
 */
#ifndef WORKERS_INDEXER_SEARCH_EVALUATE_ROW_VALUE_H
#define WORKERS_INDEXER_SEARCH_EVALUATE_ROW_VALUE_H

#include "workers/indexer/search/source/field_values.h"

enum row_value_kind {
	ROW_UNLOADED, /* not read from the document yet */
	ROW_NUMBER,
	ROW_TEXT,
	ROW_LIST, /* the text has its elements, encoded; none is a list */
	ROW_MISSING,
};

/*
 * The field of a JSON document whose first match a value is. From dialect 3 on,
 * steps use that match, and a reply shows all of them.
 */
struct value_source {
	uint32_t part; /* with `doc`, a struct doc_ref */
	uint16_t doc;
	uint16_t property; /* its slot plus 1; 0: the value is shown as it is */
};

struct row_value {
	enum row_value_kind kind;
	double number;
	struct slice text; /* of a number: as the document has it, or empty */
	struct value_source source;
};

static inline struct row_value
row_value_of_number(double number)
{
	return (struct row_value){.kind = ROW_NUMBER, .number = number};
}

static inline struct row_value
row_value_of_text(struct slice text)
{
	return (struct row_value){.kind = ROW_TEXT, .text = text};
}

static inline struct row_value
row_value_of_list(struct slice elements)
{
	return (struct row_value){.kind = ROW_LIST, .text = elements};
}

static inline struct row_value
row_value_missing(void)
{
	return (struct row_value){.kind = ROW_MISSING};
}

/* Returns the value of what field_load() has found. */
struct row_value row_value_of_field(
    const struct index_field *field, enum loaded loaded, struct slice text);

/* Returns false unless the value is a number, or a text that spells one. */
bool row_value_to_number(const struct row_value *value, double *out);

struct slice row_value_to_text(
    const struct row_value *value, char memory[FIELD_NUMBER_BYTES]);

bool row_value_is_true(const struct row_value *value);

/*
 * Consumes an element of a list. A number or a text is its own only element.
 * Returns false if none is left.
 */
bool row_value_take_element(struct row_value *rest, struct row_value *out);

/* Encodes a value, for row_value_take() in the same process. */
void row_value_append(struct buffer *out, struct row_value value);

/*
 * Encodes a value without its source and a number's spelling, so that equal
 * values give equal bytes.
 */
void row_value_append_identity(struct buffer *out, struct row_value value);

struct row_value row_value_take(struct slice *bytes);

#endif
