#include "workers/indexer/search/evaluate/row_value.h"

#include <math.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "workers/indexer/search/text/words.h"

/* A flag in the encoded kind. */
#define HAS_SOURCE 0x80U

struct row_value
row_value_of_field(
    const struct index_field *field, enum loaded loaded, struct slice text)
{
	struct row_value value = row_value_of_text(text);

	if (loaded == LOADED_NOTHING)
		return row_value_missing();
	if ((loaded == LOADED_NUMBER || field->type == FIELD_NUMERIC) &&
	    row_value_to_number(&value, &value.number))
		value.kind = ROW_NUMBER;
	return value;
}

bool
row_value_to_number(const struct row_value *value, double *out)
{
	*out = value->number;
	return value->kind == ROW_NUMBER ||
	    (value->kind == ROW_TEXT &&
		field_parse_number(words_trim(value->text), out));
}

struct slice
row_value_to_text(
    const struct row_value *value, char memory[FIELD_NUMBER_BYTES])
{
	return value->kind == ROW_NUMBER && value->text.size == 0
	    ? field_format_number(value->number, memory)
	    : value->text;
}

bool
row_value_is_true(const struct row_value *value)
{
	return value->kind == ROW_NUMBER ? value->number != 0
					 : value->text.size > 0;
}

bool
row_value_take_element(struct row_value *rest, struct row_value *out)
{
	if (rest->kind != ROW_LIST) {
		*out = *rest;
		*rest = row_value_missing();
	} else {
		*out = rest->text.size > 0 ? row_value_take(&rest->text)
					   : row_value_missing();
	}
	return out->kind != ROW_MISSING;
}

void
row_value_append(struct buffer *out, struct row_value value)
{
	/* The sign of NaN depends on the processor, and -0 + 0 is 0. */
	double number = isnan(value.number) ? NAN : value.number + 0.0;
	bool has_source = value.source.property != 0;

	buffer_append_byte(
	    out, (uint8_t)(value.kind | (has_source ? HAS_SOURCE : 0)));
	if (has_source)
		buffer_append(out, &value.source, sizeof(value.source));
	if (value.kind == ROW_NUMBER)
		buffer_append(out, &number, sizeof(number));
	varint_sized_append(out, value.text);
}

void
row_value_append_identity(struct buffer *out, struct row_value value)
{
	struct buffer elements = {0};
	struct row_value element;

	value.source = (struct value_source){0};
	if (value.kind == ROW_NUMBER)
		value.text = SLICE_EMPTY;
	if (value.kind != ROW_LIST) {
		row_value_append(out, value);
		return;
	}
	while (row_value_take_element(&value, &element))
		row_value_append_identity(&elements, element);
	row_value_append(out, row_value_of_list(buffer_slice(&elements)));
	buffer_deinit(&elements);
}

struct row_value
row_value_take(struct slice *bytes)
{
	struct row_value value = {0};
	uint64_t source = 0;
	uint64_t bits = 0;
	uint8_t kind = 0;
	bool is_whole = u8_take(bytes, &kind) &&
	    ((kind & HAS_SOURCE) == 0 || u64_take(bytes, &source)) &&
	    ((kind & ~HAS_SOURCE) != ROW_NUMBER || u64_take(bytes, &bits)) &&
	    varint_sized_take(bytes, &value.text);

	CHECK(is_whole);
	value.kind = kind & ~HAS_SOURCE;
	memcpy(&value.source, &source, sizeof(source));
	memcpy(&value.number, &bits, sizeof(bits));
	return value;
}
