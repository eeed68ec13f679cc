#include "frontend/kvctl/migration/document_digest.h"

#include <float.h>
#include <math.h>

#include "common/codec/checksum.h"
#include "common/document/document_compact.h"
#include "common/document/document_number.h"
#include "common/document/document_value.h"

static bool
fits_64_bits(struct slice integer)
{
	return document_compare_numbers(
		   integer, slice_of_string("-9223372036854775808")) >= 0 &&
	    document_compare_numbers(
		integer, slice_of_string("18446744073709551615")) <= 0;
}

static uint64_t
digest_number(struct slice text, uint64_t seed)
{
	int exponent;
	float fraction = (float)frexp(document_to_double(text), &exponent);
	double rounded = fraction == 0 ? 0 : ldexp(fraction, exponent);

	if (exponent > FLT_MANT_DIG && document_is_integer(text) &&
	    fits_64_bits(text))
		return checksum64(text, seed);
	return checksum64(slice_of(&rounded, sizeof(rounded)), seed);
}

static uint64_t
digest_value(struct slice value, uint64_t seed)
{
	enum document_kind kind = document_kind(value);
	struct document_cursor items = document_items(value);
	struct document_item item;
	uint64_t digest = kind;

	if (kind == DOCUMENT_NUMBER)
		return digest_number(value, seed);
	if ((kind & DOCUMENT_CONTAINER) == 0)
		return checksum64(value, seed);
	while (document_next(&items, &item))
		if (kind == DOCUMENT_OBJECT)
			digest += digest_value(item.value, hash64(item.name));
		else
			digest = digest_value(item.value, digest);
	return checksum64(slice_of(&digest, sizeof(digest)), seed);
}

uint64_t
document_digest(struct slice text)
{
	struct buffer stored = {0};
	struct error ignored;
	uint64_t digest = document_compact(text, &stored, &ignored) == STATUS_OK
	    ? digest_value(buffer_slice(&stored), 0)
	    : hash64(text);

	buffer_deinit(&stored);
	return digest;
}
