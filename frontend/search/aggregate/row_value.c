#include "frontend/search/aggregate/row_value.h"

#include <math.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/search/source/field_values.h"
#include "frontend/search/text/words.h"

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
    const struct row_value *value, char memory[REPLY_NUMBER_BYTES])
{
	return value->kind == ROW_NUMBER && value->text.size == 0
	    ? reply_format_number(value->number, memory)
	    : value->text;
}

bool
row_value_is_true(const struct row_value *value)
{
	return value->kind == ROW_NUMBER ? value->number != 0
					 : value->text.size > 0;
}

/* The sign of NaN depends on the processor. */
static void
append_number(struct buffer *out, double number)
{
	uint64_t order = htobe64(number_to_order(isnan(number) ? NAN : number));

	buffer_append(out, &order, sizeof(order));
}

void
row_value_append(struct buffer *out, struct row_value value)
{
	buffer_append_byte(out, (uint8_t)value.kind);
	if (value.kind == ROW_NUMBER)
		append_number(out, value.number);
	varint_sized_append(out, value.text);
}

void
row_value_append_identity(struct buffer *out, struct row_value value)
{
	row_value_append(out,
	    value.kind == ROW_NUMBER ? row_value_of_number(value.number)
				     : value);
}

struct row_value
row_value_take(struct slice *bytes)
{
	struct row_value value = {0};
	uint64_t order = 0;
	uint8_t kind = 0;
	bool is_whole = u8_take(bytes, &kind) &&
	    (kind != ROW_NUMBER || u64_take(bytes, &order)) &&
	    varint_sized_take(bytes, &value.text);

	CHECK(is_whole);
	value.kind = kind;
	value.number = number_from_order(__builtin_bswap64(order));
	return value;
}

/* Two zeroes end the text, so a zero within it is followed by a one. */
static void
append_terminated(struct buffer *out, struct slice text)
{
	for (size_t i = 0; i < text.size; i++) {
		buffer_append_byte(out, text.data[i]);
		if (text.data[i] == 0)
			buffer_append_byte(out, 1);
	}
	buffer_append(out, "\0", 2);
}

void
row_value_append_order(
    struct buffer *out, struct row_value value, bool is_descending)
{
	size_t start = buffer_size(out) + 1;

	buffer_append_byte(out, (uint8_t)value.kind);
	if (value.kind == ROW_NUMBER)
		append_number(out, value.number);
	else
		append_terminated(out, value.text);
	for (size_t i = out->start + start; is_descending && i < out->end; i++)
		out->data[i] = (uint8_t)~out->data[i];
}

void
row_value_write(struct buffer *out, const struct row_value *value)
{
	char memory[REPLY_NUMBER_BYTES];

	if (value->kind == ROW_MISSING)
		resp_write_null(out, 2);
	else if (value->kind == ROW_LIST)
		buffer_append_slice(out, value->text);
	else
		resp_write_bulk(out, row_value_to_text(value, memory));
}
