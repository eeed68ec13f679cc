/* test_packed - hashes and sets as the value of one entry. */
#include <string.h>

#include "common/engine/types/packed.h"
#include "tests/support/packed_check.h"
#include "tests/support/suite.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

/* The bytes are those of FORMAT.md: they stay on disks. */
static void
elements_are_found_in_their_bytes(void)
{
	struct packed packed;
	struct element element;

	CU_ASSERT_TRUE_FATAL(packed_open(BYTES("\x01\x02\x01\x02"
					       "avw\x00\x00"),
	    &packed));
	CU_ASSERT_EQUAL(packed.type, VALUE_HASH);
	CU_ASSERT_EQUAL(packed.count, 2);
	CU_ASSERT_TRUE(packed_find(&packed, BYTES("a"), &element));
	CU_ASSERT_TRUE(slice_equal(element.value, BYTES("vw")));
	CU_ASSERT_TRUE(packed_find(&packed, SLICE_EMPTY, &element));
	CU_ASSERT_EQUAL(element.value.size, 0);
	CU_ASSERT_FALSE(packed_find(&packed, BYTES("v"), &element));

	CU_ASSERT_TRUE_FATAL(
	    packed_open(BYTES("\x02\x02\x01z\x02yy"), &packed));
	CU_ASSERT_EQUAL(packed.type, VALUE_SET);
	CU_ASSERT_TRUE(packed_next(&packed, &element));
	CU_ASSERT_TRUE(slice_equal(element.member, BYTES("z")));
	CU_ASSERT_TRUE(packed_next(&packed, &element));
	CU_ASSERT_TRUE(slice_equal(element.member, BYTES("yy")));
	CU_ASSERT_FALSE(packed_next(&packed, &element));
}

static void
written_elements_are_read_again(void)
{
	static const struct element element = {
	    {(const uint8_t *)"field", 5}, {(const uint8_t *)"value", 5}};
	uint8_t bytes[64];

	for (int type = VALUE_HASH; type <= VALUE_SET; type++) {
		uint8_t *start = bytes + PACKED_HEAD_BYTES_MAX;
		size_t size =
		    element_store(start, (enum value_type)type, &element);
		struct slice value =
		    packed_finish(start, size, (enum value_type)type, 1);
		struct packed packed;
		struct element read;

		CU_ASSERT_EQUAL(
		    size, element_size((enum value_type)type, &element));
		CU_ASSERT_TRUE(packed_is_valid(value));
		CU_ASSERT_TRUE_FATAL(packed_open(value, &packed));
		CU_ASSERT_TRUE(packed_find(&packed, element.member, &read));
		CU_ASSERT_EQUAL(read.value.size, type == VALUE_HASH ? 5 : 0);
	}
	CU_ASSERT_EQUAL(packed_finish(bytes, 0, VALUE_SET, 0).size, 0);
}

static void
what_is_damaged_or_newer_is_refused(void)
{
	static const struct {
		struct slice value;
		bool opens;
	} rows[] = {
	    {{(const uint8_t *)"", 0}, false},
	    {{(const uint8_t *)"\x00\x01\x01z", 4}, false}, /* a string */
	    {{(const uint8_t *)"\x07\x01\x01z", 4}, false}, /* a later type */
	    {{(const uint8_t *)"\x22\x01\x01z", 4}, false}, /* a later form */
	    {{(const uint8_t *)"\x02\x00", 2}, false}, /* nothing in it */
	    {{(const uint8_t *)"\x02\x81\x00\x01z", 5}, false}, /* too long */
	    {{(const uint8_t *)"\x02\x03\x01z", 4}, false},
	    {{(const uint8_t *)"\x02\x02\x01z", 4}, true}, /* one is missing */
	    {{(const uint8_t *)"\x02\x01\x02z", 4}, true}, /* cut short */
	    {{(const uint8_t *)"\x02\x01\x01zz", 5}, true}, /* more follows */
	    {{(const uint8_t *)"\x02\x02\x01z\x01z", 6}, true}, /* twice */
	};
	struct packed packed;

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		CU_ASSERT_EQUAL(
		    packed_open(rows[i].value, &packed), rows[i].opens);
		CU_ASSERT_FALSE(packed_is_valid(rows[i].value));
	}
	CU_ASSERT_TRUE(packed_is_valid(BYTES("\x02\x01\x01z")));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(elements_are_found_in_their_bytes),
	    SUITE_CASE(written_elements_are_read_again),
	    SUITE_CASE(what_is_damaged_or_newer_is_refused),
	};

	return suite_run("packed", cases, SUITE_COUNT(cases), argc, argv);
}
