/*
 * row_value - a value in a row of FT.AGGREGATE.
 *
 * Ownership  The text is borrowed.
 */
#ifndef FRONTEND_SEARCH_AGGREGATE_ROW_VALUE_H
#define FRONTEND_SEARCH_AGGREGATE_ROW_VALUE_H

#include "frontend/search/reply/search_reply.h"

enum row_value_kind {
	ROW_UNLOADED, /* not read from the document yet */
	ROW_NUMBER,
	ROW_TEXT,
	ROW_LIST, /* of TOLIST; the text is an array in the Redis protocol */
	ROW_MISSING,
};

struct row_value {
	enum row_value_kind kind;
	double number;
	struct slice text; /* of a number: as the document has it, or empty */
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
row_value_missing(void)
{
	return (struct row_value){.kind = ROW_MISSING};
}

/* Returns false unless the value is a number, or a text that spells one. */
bool row_value_to_number(const struct row_value *value, double *out);

struct slice row_value_to_text(
    const struct row_value *value, char memory[REPLY_NUMBER_BYTES]);

bool row_value_is_true(const struct row_value *value);

/* Encodes a value, for row_value_take() in the same process. */
void row_value_append(struct buffer *out, struct row_value value);

/*
 * The same without a number's spelling, so that equal values give equal bytes.
 */
void row_value_append_identity(struct buffer *out, struct row_value value);

struct row_value row_value_take(struct slice *bytes);

/* Appends bytes that sort like the value. A missing value is always last. */
void row_value_append_order(
    struct buffer *out, struct row_value value, bool is_descending);

/* Appends the value in RESP2. Only a null differs in RESP3. */
void row_value_write(struct buffer *out, const struct row_value *value);

#endif
