#include "common/engine/document/document_number.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/json_scan.h"
#include "common/engine/document/document_value.h"

bool
document_is_integer(struct slice number)
{
	(void)text_take(&number, "-");
	return number.size > 0 &&
	    scan_past_digits(number.data, document_end(number)) ==
	    document_end(number);
}

double
document_to_double(struct slice number)
{
	char small[64];
	char *copy;
	int64_t integer;
	double value;

	if (decimal_parse(number, &integer))
		return (double)integer;
	/* JSON does not limit the digits, but real_parse() does. */
	copy = number.size < sizeof(small) ? small : mem_new(number.size + 1);
	text_copy(copy, number.size + 1, number);
	value = strtod(copy, NULL);
	if (copy != small)
		mem_free(copy);
	return value;
}

/* Formats a finite double, so that it does not look like an integer. */
static void
format_double(double value, struct document_number *out)
{
	out->size = real_format(value, out->text);
	if (document_is_integer(slice_of(out->text, out->size))) {
		out->text[out->size++] = '.';
		out->text[out->size++] = '0';
	}
}

/* Removes the sign from an integer, and returns -1, 0 or 1. */
static int
take_sign(struct slice *integer)
{
	int sign = text_take(integer, "-") ? -1 : 1;

	return integer->data[0] == '0' ? 0 : sign;
}

static int
compare_integers(struct slice a, struct slice b)
{
	int sign = take_sign(&a);
	int other_sign = take_sign(&b);
	int order;

	if (sign != other_sign)
		return sign < other_sign ? -1 : 1;
	if (a.size != b.size)
		return a.size < b.size ? -sign : sign;
	order = slice_compare(a, b);
	return sign * ((order > 0) - (order < 0));
}

int
document_compare_numbers(struct slice a, struct slice b)
{
	double x;
	double y;

	if (document_is_integer(a) && document_is_integer(b))
		return compare_integers(a, b);
	x = document_to_double(a);
	y = document_to_double(b);
	return (x > y) - (x < y);
}

enum status
document_calculate(struct slice a, struct slice b, bool multiplies,
    struct document_number *out, struct error *err)
{
	int64_t x;
	int64_t y;
	double result;

	if (decimal_parse(a, &x) && decimal_parse(b, &y)) {
		int64_t exact;

		if (multiplies ? __builtin_mul_overflow(x, y, &exact)
			       : __builtin_add_overflow(x, y, &exact))
			return error_set(
			    err, STATUS_INVALID, "numeric overflow");
		out->size = decimal_format(exact, out->text);
		return STATUS_OK;
	}
	result = multiplies ? document_to_double(a) * document_to_double(b)
			    : document_to_double(a) + document_to_double(b);
	if (!isfinite(result))
		return error_set(err, STATUS_INVALID, "result is not a number");
	format_double(result, out);
	return STATUS_OK;
}
