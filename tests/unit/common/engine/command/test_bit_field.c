/* test_bit_field - integers within the bits of a value. */
#include <string.h>

#include "common/engine/command/bit_field.h"
#include "common/base/limits.h"
#include "tests/support/suite.h"

#define NONE INT64_MIN

static void
fields_come_back_from_their_bytes(void)
{
	static const struct bit_field fields[] = {
	    {BIT_FIELD_GET, BIT_FIELD_WRAP, false, 1, 0, 0},
	    {BIT_FIELD_SET, BIT_FIELD_FAIL, true, 64, 1000, INT64_MIN},
	    {BIT_FIELD_ADD, BIT_FIELD_SATURATE, false, 63,
		(uint64_t)VALUE_BYTES_MAX * 8 - 63, 7}};
	static const uint8_t golden[] = {0x00, 1, 0, 0x19, 64, 0xe8, 0x07, 0xff,
	    0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01, 0x06, 63,
	    0xc1, 0xff, 0xff, 0x3f, 0x0e};
	struct buffer list = {0};
	struct bit_field field;
	struct slice rest;

	for (size_t i = 0; i < SUITE_COUNT(fields); i++)
		bit_field_append(&list, &fields[i]);
	rest = buffer_slice(&list);
	CU_ASSERT_TRUE(slice_equal(rest, slice_of(golden, sizeof(golden))));
	for (size_t i = 0; i < SUITE_COUNT(fields); i++) {
		CU_ASSERT_TRUE_FATAL(bit_field_take(&rest, &field));
		CU_ASSERT_EQUAL(field.op, fields[i].op);
		CU_ASSERT_EQUAL(field.overflow, fields[i].overflow);
		CU_ASSERT_EQUAL(field.is_signed, fields[i].is_signed);
		CU_ASSERT_EQUAL(field.width, fields[i].width);
		CU_ASSERT_EQUAL(field.offset, fields[i].offset);
		CU_ASSERT_EQUAL(field.number, fields[i].number);
	}
	CU_ASSERT_FALSE(bit_field_take(&rest, &field));
	buffer_deinit(&list);
}

static void
fields_that_make_no_sense_are_refused(void)
{
	static const uint8_t lists[][5] = {{0x03, 1, 0, 0}, {0x0c, 1, 0},
	    {0x20, 1, 0}, {0x00, 0, 0}, {0x00, 64, 0}, {0x10, 65, 0},
	    {0x00, 1, 0x80, 0x00}, {0x01, 1, 0, 0x80, 0x00}};
	struct bit_field field;

	for (size_t i = 0; i < SUITE_COUNT(lists); i++) {
		struct slice list = slice_of(lists[i], sizeof(lists[i]));

		CU_ASSERT_FALSE(bit_field_take(&list, &field));
	}
}

/* Reading past the largest value is allowed, but writing there is an error. */
static void
only_reads_go_behind_the_largest_value(void)
{
	const uint64_t end = (uint64_t)VALUE_BYTES_MAX * 8;
	const struct {
		struct bit_field field;
		bool is_right;
	} rows[] = {
	    {{.op = BIT_FIELD_GET, .width = 8, .offset = end - 1}, true},
	    {{.op = BIT_FIELD_GET, .width = 8, .offset = UINT32_MAX}, true},
	    {{.op = BIT_FIELD_GET, .width = 8, .offset = BIT_FIELD_OFFSETS},
		false},
	    {{.op = BIT_FIELD_SET, .width = 1, .offset = end - 1}, true},
	    {{.op = BIT_FIELD_SET, .width = 2, .offset = end - 1}, false},
	    {{.op = BIT_FIELD_ADD, .width = 1, .offset = end}, false},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct buffer list = {0};
		struct bit_field field;
		struct slice rest;

		bit_field_append(&list, &rows[i].field);
		rest = buffer_slice(&list);
		CU_ASSERT_EQUAL(
		    bit_field_take(&rest, &field), rows[i].is_right);
		buffer_deinit(&list);
	}
}

struct row {
	struct bit_field field;
	int64_t result; /* NONE if there is none */
};

static void
numbers_that_do_not_fit_are_treated_as_told(void)
{
	static const struct row rows[] = {
	    {{BIT_FIELD_SET, BIT_FIELD_WRAP, false, 8, 4, 0x1ff}, 0},
	    {{BIT_FIELD_GET, BIT_FIELD_WRAP, false, 8, 4, 0}, 0xff},
	    {{BIT_FIELD_GET, BIT_FIELD_WRAP, true, 8, 4, 0}, -1},
	    {{BIT_FIELD_ADD, BIT_FIELD_FAIL, false, 8, 4, 1}, NONE},
	    {{BIT_FIELD_ADD, BIT_FIELD_SATURATE, false, 8, 4, 9}, 0xff},
	    {{BIT_FIELD_ADD, BIT_FIELD_SATURATE, false, 8, 4, -999}, 0},
	    {{BIT_FIELD_ADD, BIT_FIELD_WRAP, false, 8, 4, -1}, 0xff},
	    {{BIT_FIELD_ADD, BIT_FIELD_WRAP, true, 8, 4, -128}, 127},
	    {{BIT_FIELD_ADD, BIT_FIELD_SATURATE, true, 8, 4, 5}, 127},
	    {{BIT_FIELD_SET, BIT_FIELD_WRAP, true, 1, 0, 1}, 0},
	    {{BIT_FIELD_GET, BIT_FIELD_WRAP, true, 1, 0, 0}, -1},
	    {{BIT_FIELD_SET, BIT_FIELD_WRAP, true, 64, 16, INT64_MAX}, 0},
	    {{BIT_FIELD_ADD, BIT_FIELD_WRAP, true, 64, 16, 1}, INT64_MIN},
	    /* Bits past the end read as 0. */
	    {{BIT_FIELD_GET, BIT_FIELD_WRAP, false, 63, 72, 0}, 0},
	};
	uint8_t bytes[10] = {0};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		int64_t result;
		bool has_result = bit_field_apply(
		    bytes, sizeof(bytes), &rows[i].field, &result);

		CU_ASSERT_EQUAL(has_result || rows[i].result != NONE,
		    rows[i].result != NONE || has_result);
		if (has_result)
			CU_ASSERT_EQUAL(result, rows[i].result);
		CU_ASSERT_TRUE(has_result || rows[i].result == NONE);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(fields_come_back_from_their_bytes),
	    SUITE_CASE(fields_that_make_no_sense_are_refused),
	    SUITE_CASE(only_reads_go_behind_the_largest_value),
	    SUITE_CASE(numbers_that_do_not_fit_are_treated_as_told),
	};

	return suite_run("bit_field", cases, SUITE_COUNT(cases), argc, argv);
}
