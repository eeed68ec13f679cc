#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/real.h"
#include "tests/support/suite.h"

static void
the_shortest_text_tells_the_number(void)
{
	static const struct {
		double number;
		const char *text;
	} rows[] = {
	    {0, "0"},
	    {-0.0, "-0"},
	    {0.1, "0.1"},
	    {1.0 / 3, "0.3333333333333333"},
	    {0.1 + 0.2, "0.30000000000000004"},
	    {1700000000123, "1700000000123"},
	    {9007199254740992, "9007199254740992"},
	    {1e300, "1e+300"},
	    {5e-324, "4.94065645841247e-324"},
	    {INFINITY, "inf"},
	    {-INFINITY, "-inf"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		char text[REAL_BYTES_MAX];
		size_t size = real_format(rows[i].number, text);
		double back;

		CU_ASSERT_STRING_EQUAL(text, rows[i].text);
		CU_ASSERT_TRUE(real_parse(slice_of(text, size), &back));
		CU_ASSERT_TRUE(back == rows[i].number);
		CU_ASSERT_EQUAL(signbit(back), signbit(rows[i].number));
	}
}

static void
what_is_no_number_is_refused(void)
{
	static const char *const texts[] = {
	    "", " 1", "1 ", "nan", "1,5", "--1", "1e", "x"};
	double number;

	for (size_t i = 0; i < SUITE_COUNT(texts); i++)
		CU_ASSERT_FALSE(real_parse(slice_of_string(texts[i]), &number));
	CU_ASSERT_FALSE(real_parse(slice_of("1\0", 2), &number));
}

static void
every_number_converts_to_an_integer(void)
{
	CU_ASSERT_EQUAL(real_to_u64(2.9), 2);
	CU_ASSERT_EQUAL(real_to_u64(-0.5), 0);
	CU_ASSERT_EQUAL(real_to_u64(-1), UINT64_MAX);
	CU_ASSERT_EQUAL(real_to_u64(0x1.8p63), UINT64_C(3) << 62);
	CU_ASSERT_EQUAL(real_to_u64(0x1p64), 0);
	CU_ASSERT_EQUAL(real_to_u64(INFINITY), 0);
	CU_ASSERT_EQUAL(real_to_u64(-INFINITY), UINT64_C(1) << 63);
	CU_ASSERT_EQUAL(real_to_u64(NAN), UINT64_C(1) << 63);
}

static void
check_fixed(double number)
{
	for (unsigned decimals = 1; decimals <= REAL_DECIMALS_MAX; decimals++) {
		char expected[REAL_FIXED_BYTES_MAX];
		char text[REAL_FIXED_BYTES_MAX];
		size_t size = real_format_fixed(number, decimals, text);

		(void)!snprintf(
		    expected, sizeof(expected), "%.*f", (int)decimals, number);
		CU_ASSERT_STRING_EQUAL_FATAL(text, expected);
		CU_ASSERT_EQUAL_FATAL(size, strlen(expected));
	}
}

static void
fixed_notation_equals_that_of_printf(void)
{
	static const double edges[] = {0, 0.25, 0.75, 0.03125, 9.99999, 180,
	    0x1p-64, 0x1.fffffffffffffp-65, 0x1.fffffffffffffp51, 0x1p52, 1e300,
	    5e-324, INFINITY, NAN};
	struct rng rng = rng_seeded(suite_seed());

	for (size_t i = 0; i < SUITE_COUNT(edges); i++) {
		check_fixed(edges[i]);
		check_fixed(-edges[i]);
	}
	/* Short significands make ties. */
	for (int i = 0; i < 5000; i++)
		check_fixed(ldexp(
		    (double)((int64_t)rng_next(&rng) >> rng_below(&rng, 64)),
		    -(int)rng_below(&rng, 80)));
}

static void
a_short_number_parses_as_with_strtod(void)
{
	static const char bytes[] = "0000123456789012345678999..-e ";
	struct rng rng = rng_seeded(suite_seed());
	unsigned parsed_count = 0;

	for (int i = 0; i < 100000; i++) {
		size_t size = rng_below(&rng, 20);
		char text[20] = "";
		double number;
		double expected;
		char *end;

		for (size_t at = 0; at < size; at++)
			text[at] = bytes[rng_below(&rng, sizeof(bytes) - 1)];
		if (!real_parse_short(slice_of(text, size), &number))
			continue;
		expected = strtod(text, &end);
		CU_ASSERT_TRUE_FATAL(end == text + size && number == expected);
		CU_ASSERT_EQUAL_FATAL(!signbit(number), !signbit(expected));
		parsed_count++;
	}
	CU_ASSERT_TRUE(parsed_count > 5000);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_shortest_text_tells_the_number),
	    SUITE_CASE(what_is_no_number_is_refused),
	    SUITE_CASE(fixed_notation_equals_that_of_printf),
	    SUITE_CASE(a_short_number_parses_as_with_strtod),
	    SUITE_CASE(every_number_converts_to_an_integer),
	};

	return suite_run("real", cases, SUITE_COUNT(cases), argc, argv);
}
