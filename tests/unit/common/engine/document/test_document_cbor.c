#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/engine/document/document_cbor.h"
#include "common/engine/document/document_float.h"
#include "common/engine/document/document_value.h"
#include "tests/support/suite.h"

struct row {
	const char *hex;
	const char *text;
};

static void
append_hex(struct buffer *out, const char *hex)
{
	for (; *hex != '\0'; hex += 2)
		buffer_append_byte(out,
		    (uint8_t)strtoul((char[]){hex[0], hex[1], 0}, NULL, 16));
}

static void
assert_refused(struct slice cbor, const char *reason)
{
	struct buffer text = {0};
	struct error err;

	CU_ASSERT_NOT_EQUAL_FATAL(
	    document_cbor_convert(cbor, &text, &err), STATUS_OK);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, reason));
	buffer_deinit(&text);
}

static void
values_become_the_text_that_redis_prints(void)
{
	static const struct row rows[] = {
	    {"83f4f5f6", "[false,true,null]"},
	    {"8417181819010020", "[23,24,256,-1]"},
	    {"1bffffffffffffffff", "18446744073709551615"},
	    {"3b7fffffffffffffff", "-9223372036854775808"},
	    {"6500220ac3a9", "\"\\u0000\\\"\\né\""},
	    {"a261628060a0", "{\"b\":[],\"\":{}}"},
	    {"a2616101616102", "{\"a\":2}"},
	    {"83f93c00f98000f97c00", "[1.0,-0.0,null]"},
	    {"f934cd", "0.300048828125"},
	    {"fa3dcccccd", "0.10000000149011612"},
	    {"fa47c35000", "100000.0"},
	    {"fb3ff199999999999a", "1.1"},
	    {"fb7e37e43c8800759c", "1e300"},
	    {"fb4341c37937e08000", "1e16"},
	    {"fb3ee4f8b588e368f1", "0.00001"},
	    {"fb3eb0c6f7a0b5ed8d", "1e-6"},
	    {"d84040", "[]"},
	    {"d8404201ff", "[1,255]"},
	    {"d8454201ff", "[65281]"},
	    {"d84644feffffff", "[4294967294]"},
	    {"d84748feffffffffffffff", "[18446744073709551614]"},
	    {"d848427f80", "[127,-128]"},
	    {"d84d4201ff", "[-255]"},
	    {"d84e44feffffff", "[-2]"},
	    {"d84f48feffffffffffffff", "[-2]"},
	    {"d85448cd344842ff7b0100", "[0.3,3.14,65504.0,6e-8]"},
	    {"d85548cdcccc3d000080bf", "[0.1,-1.0]"},
	    {"d85548ffff7f7f01000000", "[3.4028235e38,1e-45]"},
	    {"d856489a9999999999b93f", "[0.1]"},
	    {"da00010000449a3e4940", "[0.3,3.14]"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct buffer cbor = {0};
		struct buffer text = {0};
		struct error err;

		append_hex(&cbor, rows[i].hex);
		ASSERT_OK(
		    document_cbor_convert(buffer_slice(&cbor), &text, &err),
		    &err);
		buffer_append_byte(&text, 0);
		CU_ASSERT_STRING_EQUAL(text.data, rows[i].text);
		for (size_t size = 0; size < buffer_size(&cbor); size++)
			assert_refused(slice_of(cbor.data, size), "truncated");
		buffer_deinit(&cbor);
		buffer_deinit(&text);
	}
}

static void
other_cbor_is_refused_with_its_cause(void)
{
	static const struct row rows[] = {
	    {"0000", "bytes follow"},
	    {"9fff", "definite length"},
	    {"9bffffffffffffffff", "truncated"},
	    {"7bffffffffffffffff", "truncated"},
	    {"4100", "expected a text"},
	    {"a10101", "expected a text"},
	    {"61ff", "UTF-8"},
	    {"f7", "simple value"},
	    {"3b8000000000000000", "64 bits"},
	    {"d84140", "unknown tag"},
	    {"d8554100", "typed array"},
	    {"d85580", "typed array"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct buffer cbor = {0};

		append_hex(&cbor, rows[i].hex);
		assert_refused(buffer_slice(&cbor), rows[i].text);
		buffer_deinit(&cbor);
	}
}

static void
depth_and_size_are_limited(void)
{
	/* Each repeats false, -128 or U+0001. */
	static const struct {
		const char *head;
		uint8_t item;
	} rows[] = {{"9a00400000", 0xf4}, {"d8485a00400000", 0x80},
	    {"7a00400000", 0x01}};
	const size_t count = 4u << 20;
	struct buffer cbor = {0};
	struct buffer text = {0};
	struct error err;

	memset(buffer_reserve(&cbor, count), 0x81, count);
	buffer_commit(&cbor, count);
	buffer_append_byte(&cbor, 0);
	assert_refused(buffer_slice(&cbor), "128 levels");
	buffer_consume(&cbor, count - DOCUMENT_DEPTH_MAX);
	ASSERT_OK(
	    document_cbor_convert(buffer_slice(&cbor), &text, &err), &err);
	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		buffer_clear(&cbor, SIZE_MAX);
		append_hex(&cbor, rows[i].head);
		memset(buffer_reserve(&cbor, count), rows[i].item, count);
		buffer_commit(&cbor, count);
		assert_refused(buffer_slice(&cbor), "16777215");
	}
	buffer_deinit(&cbor);
	buffer_deinit(&text);
}

/* Checks that no neighbour of a positive number is closer to its text. */
static void
check_digits(enum float_format format, uint64_t bits)
{
	double number = document_float_decode(format, bits);
	struct buffer text = {0};
	double parsed;

	if (isnan(number))
		return;
	document_float_append(&text, format, number);
	buffer_append_byte(&text, 0);
	parsed = strtod((const char *)text.data, NULL);
	for (uint64_t other = bits - 1; other <= bits + 1; other += 2)
		CU_ASSERT_FALSE_FATAL(
		    fabs(parsed - document_float_decode(format, other)) <
		    fabs(parsed - number));
	buffer_deinit(&text);
}

static void
digits_identify_their_number(void)
{
	for (uint64_t i = 1; i <= INT16_MAX; i++) {
		uint64_t mixed = i * UINT64_C(0x9e3779b97f4a7c15);

		check_digits(FLOAT_BINARY16, i);
		check_digits(FLOAT_BFLOAT16, i);
		check_digits(FLOAT_BINARY32, mixed >> 33);
		check_digits(FLOAT_BINARY64, mixed >> 1);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(values_become_the_text_that_redis_prints),
	    SUITE_CASE(other_cbor_is_refused_with_its_cause),
	    SUITE_CASE(depth_and_size_are_limited),
	    SUITE_CASE(digits_identify_their_number),
	};

	return suite_run(
	    "document_cbor", cases, SUITE_COUNT(cases), argc, argv);
}
