#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/protocols/resp/resp_number.h"
#include "tests/support/suite.h"

typedef size_t formatter(double number, char text[RESP_NUMBER_BYTES_MAX]);

static const char *
text_of(formatter *format, double number)
{
	static char text[RESP_NUMBER_BYTES_MAX];

	text[format(number, text)] = '\0';
	return text;
}

static void
expect(double number, const char *reply, const char *argument)
{
	CU_ASSERT_STRING_EQUAL(
	    text_of(resp_number_format_reply, number), reply);
	CU_ASSERT_STRING_EQUAL(
	    text_of(resp_number_format_argument, number), argument);
}

static void
both_formats_are_those_of_redis(void)
{
	static const struct {
		double number;
		const char *shortest;
		const char *legacy;
	} rows[] = {
	    {0, "0", "0"},
	    {-3, "-3", "-3"},
	    {19.99, "19.99", "19.989999999999998"},
	    {0.1 + 0.2, "0.30000000000000004", "0.30000000000000004"},
	    {1e-6, "0.000001", "9.9999999999999995e-07"},
	    {-1.5e-7, "-1.5e-7", "-1.4999999999999999e-07"},
	    {0.0012345678, "0.0012345678", "0.0012345678000000001"},
	    {0.0001234, "1.234e-4", "0.00012339999999999999"},
	    {12345.1234567, "1.23451234567e+4", "12345.123456699999"},
	    {1e17 - 16, "99999999999999984", "99999999999999984"},
	    {1e17, "100000000000000000", "1e+17"},
	    {0x1p62, "4611686018427387904", "4.6116860184273879e+18"},
	    {0x1p63, "9223372036854776000", "9.2233720368547758e+18"},
	    {1e19, "1e+19", "1e+19"},
	    /* Grisu2 misses the shortest text of this number. */
	    {1e23, "99999999999999990000000", "9.9999999999999992e+22"},
	    {DBL_MAX, "1.7976931348623157e+308", "1.7976931348623157e+308"},
	    {5e-324, "5e-324", "4.9406564584124654e-324"},
	    {INFINITY, "inf", "inf"},
	    {-INFINITY, "-inf", "-inf"},
	};

	resp_number_set_format("legacy");
	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		expect(rows[i].number, rows[i].legacy, rows[i].legacy);
	expect(-0.0, "-0", "-0");
	expect(-NAN, "-nan", "-nan");
	resp_number_set_format("shortest");
	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		expect(rows[i].number, rows[i].shortest, rows[i].shortest);
	expect(-0.0, "-0", "0");
	expect(-NAN, "nan", "-nan");
}

static void
numbers_of_every_exponent_parse_back(void)
{
	static const double fractions[] = {
	    1, 1 + DBL_EPSILON, 4.0 / 3, -1.7, 2 - DBL_EPSILON};

	for (int exponent = -1074; exponent < DBL_MAX_EXP; exponent++)
		for (size_t i = 0; i < SUITE_COUNT(fractions); i++) {
			double number = ldexp(fractions[i], exponent);
			const char *text =
			    text_of(resp_number_format_reply, number);

			CU_ASSERT_TRUE(strtod(text, NULL) == number);
		}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(both_formats_are_those_of_redis),
	    SUITE_CASE(numbers_of_every_exponent_parse_back),
	};

	return suite_run("resp_number", cases, SUITE_COUNT(cases), argc, argv);
}
