#include "kvctl/migrate/digest/document_digest.h"

#include <float.h>
#include <math.h>

#include "common/codec/checksum.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_number.h"
#include "common/engine/document/document_value.h"

/* About ten digits, so that a misread last bit rarely changes the digest. */
#define MEMBER_BITS 34

static bool
fits_64_bits(struct slice integer)
{
	return document_compare_numbers(
		   integer, slice_of_string("-9223372036854775808")) >= 0 &&
	    document_compare_numbers(
		integer, slice_of_string("18446744073709551615")) <= 0;
}

static uint64_t
digest_number(struct slice text, int bits, uint64_t seed)
{
	int exponent;
	double whole =
	    rint(ldexp(frexp(document_to_double(text), &exponent), bits));
	double rounded = whole == 0 ? 0 : ldexp(whole, exponent - bits);

	if (exponent > bits && document_is_integer(text) && fits_64_bits(text))
		return checksum64(text, seed);
	return checksum64(slice_of(&rounded, sizeof(rounded)), seed);
}

static uint64_t
digest_value(struct slice value, int bits, uint64_t seed)
{
	enum document_kind kind = document_kind(value);
	struct document_cursor items = document_items(value);
	struct document_item item;
	uint64_t digest = kind;

	if (kind == DOCUMENT_NUMBER)
		return digest_number(value, bits, seed);
	if ((kind & DOCUMENT_CONTAINER) == 0)
		return checksum64(value, seed);
	while (document_next(&items, &item))
		if (kind == DOCUMENT_OBJECT)
			digest += digest_value(
			    item.value, MEMBER_BITS, hash64(item.name));
		else
			digest = digest_value(item.value, FLT_MANT_DIG, digest);
	return checksum64(slice_of(&digest, sizeof(digest)), seed);
}

uint64_t
document_digest(struct slice text)
{
	struct buffer stored = {0};
	struct error ignored;
	uint64_t digest = document_compact(text, &stored, &ignored) == STATUS_OK
	    ? digest_value(buffer_slice(&stored), MEMBER_BITS, 0)
	    : hash64(text);

	buffer_deinit(&stored);
	return digest;
}
