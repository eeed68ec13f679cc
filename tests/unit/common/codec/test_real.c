#include <math.h>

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

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_shortest_text_tells_the_number),
	    SUITE_CASE(what_is_no_number_is_refused),
	    SUITE_CASE(every_number_converts_to_an_integer),
	};

	return suite_run("real", cases, SUITE_COUNT(cases), argc, argv);
}
