#include <string.h>

#include "common/codec/key_slot.h"
#include "tests/support/suite.h"

/* As Redis 7.0.15 has them. */
static void
keys_are_in_the_slots_of_redis(void)
{
	static const struct {
		const char *key;
		int slot;
	} rows[] = {
	    {"", 0},
	    {"123456789", 12739},
	    {"foo", 12182},
	    {"a", 15495},
	    {"b", 3300},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(
		    key_slot(slice_of_string(rows[i].key)), rows[i].slot);
	CU_ASSERT_EQUAL(key_slot(slice_of("\xff\0", 2)), 1023);
}

static void
a_tag_alone_decides(void)
{
	static const char *const rows[][2] = {
	    {"{user1000}.following", "user1000"},
	    {"foo{bar}{zap}", "bar"},
	    {"foo{{bar}}zap", "{bar"},
	    {"a}b{a}c", "a"},
	};
	/* They have none. */
	static const struct {
		const char *key;
		int slot;
	} whole[] = {{"foo{}{bar}", 8363}, {"foo{bar", 15278}, {"}{", 12793},
	    {"{}", 15257}};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(key_slot(slice_of_string(rows[i][0])),
		    key_slot(slice_of_string(rows[i][1])));
	for (size_t i = 0; i < SUITE_COUNT(whole); i++)
		CU_ASSERT_EQUAL(
		    key_slot(slice_of_string(whole[i].key)), whole[i].slot);
}

/* Eight bytes are taken at a time, and the rest one by one. */
static void
every_length_agrees_with_the_bitwise_crc(void)
{
	uint8_t key[40];
	unsigned crc = 0;

	for (size_t size = 1; size <= sizeof(key); size++) {
		key[size - 1] = (uint8_t)(0x80 | size * 37);
		crc ^= (unsigned)key[size - 1] << 8;
		for (int bit = 0; bit < 8; bit++)
			crc = crc << 1 ^ ((crc & 0x8000) != 0 ? 0x1021 : 0);
		CU_ASSERT_EQUAL(key_slot(slice_of(key, size)), crc % KEY_SLOTS);
	}
}

static void
a_tag_is_found_at_every_offset(void)
{
	uint8_t key[24];

	for (size_t offset = 0; offset + 3 <= sizeof(key); offset++) {
		memset(key, 'z', sizeof(key));
		key[offset] = '{';
		key[offset + 1] = 'b';
		key[offset + 2] = '}';
		CU_ASSERT_EQUAL(key_slot(slice_of(key, offset + 3)), 3300);
		CU_ASSERT_EQUAL(key_slot(slice_of(key, sizeof(key))), 3300);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(keys_are_in_the_slots_of_redis),
	    SUITE_CASE(a_tag_alone_decides),
	    SUITE_CASE(a_tag_is_found_at_every_offset),
	    SUITE_CASE(every_length_agrees_with_the_bitwise_crc),
	};

	return suite_run("key_slot", cases, SUITE_COUNT(cases), argc, argv);
}
