/* test_resp_dump - values as dumped by Redis 7.0.15. */
#include <string.h>

#include "common/base/rng.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/tree_record.h"
#include "common/protocols/rdb/resp_dump.h"
#include "tests/support/values/listed_value.h"
#include "tests/support/suite.h"

#define BYTES(text)                                       \
	{                                                 \
		(const uint8_t *)(text), sizeof(text) - 1 \
	}

static const struct {
	struct slice value;
	struct slice dump;
	bool is_packed;
} dumped[] = {
    {BYTES(""), BYTES("\x00\x00\x0a\x00]\x9b\x5c@\x0f\x7f\xa2\xda"), false},
    {BYTES("a"),
	BYTES("\x00\x01"
	      "a\x0a\x00\xbf\xfe\xef\x9b\x8f"
	      "6}\xb4"),
	false},
    {BYTES("0"), BYTES("\x00\xc0\x00\x0a\x00\x98@\xa7x\xf8P\x03\x08"), false},
    {BYTES("-128"),
	BYTES("\x00\xc0\x80\x0a\x00\x99"
	      "f2m/\x0c[\xd9"),
	false},
    {BYTES("127"),
	BYTES("\x00\xc0\x7f\x0a\x00\x0d\xb5\xeb"
	      "1RT\xc5\x14"),
	false},
    {BYTES("-129"), BYTES("\x00\xc1\x7f\xff\x0a\x00\x17`\x82(T\x80\x84\x80"),
	false},
    {BYTES("32767"), BYTES("\x00\xc1\xff\x7f\x0a\x00IZ7\xda\x17\xf4\xd5+"),
	false},
    {BYTES("65536"),
	BYTES("\x00\xc2\x00\x00\x01\x00\x0a\x00\xc0\x0ak\xa7"
	      "\x87"
	      "a8\xda"),
	false},
    {BYTES("-2147483648"),
	BYTES("\x00\xc2\x00\x00\x00\x80\x0a\x00\xc7O\x87>3U"
	      "\x81\x87"),
	false},
    {BYTES("2147483648"),
	BYTES("\x00\x0a"
	      "2147483648\x0a\x00\xe7\xb1)\xa3L\x1dv"
	      "\xee"),
	false},
    {BYTES("007"),
	BYTES("\x00\x03"
	      "007\x0a\x00rX\xe2{Li\xba\xd9"),
	false},
    {BYTES("hello world"),
	BYTES("\x00\x0bhello world\x0a\x00\x0b\xfcI\xb9\xa6"
	      "\xc7\xa0"
	      "4"),
	false},
    {BYTES("abababababababababababababababababababababababa"
	   "babababababababababababababababab"),
	BYTES("\x00\xc3\x0a@P\x02"
	      "aba\xe0"
	      "B\x01\x01"
	      "ab\x0a"
	      "\x00\x94\x9d_\x0e\xb1\xde\xa4"
	      "E"),
	true},
    {BYTES("abcabcabcdabcabcabcdabcabcabcdabcabcabcdabcabca"
	   "bcdabcabcabcdabcabcabcdabcabcabcdabcabcabcdabca"
	   "bcabcdabcabcabcdabcabcabcdabcabcabcdabcabcabcda"
	   "bcabcabcdabcabcabcdabcabcabcdabcabcabcdabcabcab"
	   "cdabcabcabcdabcabcabcdabcabcabcdabcabcabcdabcab"
	   "cabcdabcabcabcdabcabcabcdabcabcabcdabcabcabcdab"
	   "cabcabcdabcabcabcdxyz"),
	BYTES("\x00\xc3\x1b"
	      "A/\x03"
	      "abca`\x02\x00"
	      "d\x80\x06 "
	      "\x05\xe0\xff\x09!\x0a \x02\xe1\x02\x0d\x02xyz"
	      "\x0a\x00\xb3r\xbb\x5c\xd2[^c"),
	true},
    {BYTES("\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
	   "\x00\x00\x00\x00\x00\x00"),
	BYTES("\x00\xc3\x0f"
	      "BX\x01\x00\x00\xe0\xff\x00\xe0"
	      "\xff\x00\xe0;\x00\x01\x00\x00\x0a\x00/y\x1e\x99"
	      "\x0a\xed\xf7\x09"),
	true},
};

#define VERSION_BYTES_BEHIND 10 /* from the end */

/* The same dump, as by a Redis whose format has this version. */
static struct buffer
as_version(struct slice dump, uint8_t version)
{
	struct buffer out = {0};

	buffer_append_slice(&out, dump);
	out.data[out.start + dump.size - VERSION_BYTES_BEHIND] = version;
	resp_dump_sign(out.data + out.start, dump.size);
	return out;
}

/* Redis 2.6 is the first to read 6. */
static void
strings_are_dumped_for_every_redis(void)
{
	for (size_t i = 0; i < SUITE_COUNT(dumped); i++) {
		struct buffer wanted = as_version(dumped[i].dump, 6);
		struct buffer dump = {0};

		resp_dump_encode(RESP_DUMP_ANY_VERSION, VALUE_STRING,
		    dumped[i].value, &dump);
		if (!dumped[i].is_packed)
			CU_ASSERT_TRUE(slice_equal(
			    buffer_slice(&dump), buffer_slice(&wanted)));
		buffer_deinit(&wanted);
		buffer_deinit(&dump);
	}
}

/* From Redis 2.6 on, which has 6, to 8.0, which has 12. */
static void
dumps_of_all_versions_are_read(void)
{
	for (uint8_t version = 6; version <= 12; version++) {
		struct buffer dump = as_version(dumped[1].dump, version);
		enum value_type type;
		struct buffer value = {0};
		struct error err;

		ASSERT_OK(resp_dump_decode(buffer_slice(&dump), VALUE_BYTES_MAX,
			      &type, &value, &err),
		    &err);
		CU_ASSERT_TRUE(
		    slice_equal(buffer_slice(&value), dumped[1].value));
		buffer_deinit(&value);
		buffer_deinit(&dump);
	}
}

static void
what_redis_has_dumped_is_read(void)
{
	for (size_t i = 0; i < SUITE_COUNT(dumped); i++) {
		enum value_type type;
		struct buffer value = {0};
		struct error err;

		ASSERT_OK(resp_dump_decode(dumped[i].dump, VALUE_BYTES_MAX,
			      &type, &value, &err),
		    &err);
		CU_ASSERT_TRUE(
		    slice_equal(buffer_slice(&value), dumped[i].value));
		buffer_deinit(&value);
	}
}

static void
what_is_written_comes_back(void)
{
	static const size_t sizes[] = {0, 1, 63, 64, 16383, 16384, 100000};
	static const uint8_t bytes[100000] = {'a', 'b'};

	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		struct slice value = slice_of(bytes, sizes[i]);
		struct buffer dump = {0};
		enum value_type type;
		struct buffer back = {0};
		struct error err;

		resp_dump_encode(
		    RESP_DUMP_ANY_VERSION, VALUE_STRING, value, &dump);
		ASSERT_OK(resp_dump_decode(buffer_slice(&dump), sizes[i], &type,
			      &back, &err),
		    &err);
		CU_ASSERT_TRUE(slice_equal(buffer_slice(&back), value));
		if (sizes[i] > 0)
			CU_ASSERT_EQUAL(resp_dump_decode(buffer_slice(&dump),
					    sizes[i] - 1, &type, &back, &err),
			    STATUS_LIMITED);
		buffer_deinit(&dump);
		buffer_deinit(&back);
	}
}

/* Elements in all forms that Redis writes; Z are 64 of them. */
static const struct {
	struct slice dump;
	const char *elements;
} typed[] = {
    {BYTES("\x10\x15\x15\x00\x00\x00\x04\x00\x81"
	   "f\x02\x81v\x02\x81n\x02\xf2\x90\xee\xfe\x04\xff\x0a\x00\xfa\xe8"
	   "\"\x91\xe3\xaaw\xd8"),
	"hash f=v n=-70000"},
    {BYTES("\x10\xc3/@i\x11i\x00\x00\x00\x08\x00\xc0\xc8\x02\xd4H\x02"
	   "\xf4\x00\xf2\x05*\x01 \x10\x09\x09\xf3\xc0\xabv\xff\x05\xe0@z"
	   "\xe0\x36\x00\x0a\x42\x7f\x01\x01\x01\xf2p\x11\x01\x04\xff\x0a\x00"
	   "\x43\xa4\xd8\x03~\xb1\xe7\xc6"),
	"hash 200=-3000 5000000000=-9000000 Z=127 1=70000"},
    {BYTES("\x04\x01\x01\x66\xc3\x09@A\x01yy\xe0\x34\x00\x01yy\x0a\x00!\xef"
	   "\x8fY\x90\xcfO\xd0"),
	"hash f=yZ"},
    {BYTES("\x0b\x0e\x02\x00\x00\x00\x03\x00\x00\x00\xfe\xff\x01\x00,\x01"
	   "\x0a\x00[\x0a\xa8\x62\xf7\x94`\x0a"),
	"set -2 1 300"},
    {BYTES("\x02\x01\x01\x61\x0a\x00\x62\x96\xe9~D\xd2\x1am"), "set a"},
    /* A ziplist, as up to Redis 6.2. */
    {BYTES("\x0d@tt\x00\x00\x00\x30\x00\x00\x00\x0a\x00\x00\x01\x66\x03\x01"
	   "v\x03\xfd\x02\xfe\xff\x03\xc0,\x01\x04\xd0\xc0\xabv\xff\x06\xf0p"
	   "\x11\x01\x05\xe0\x00\xf2\x05*\x01\x00\x00\x00\x0a\x00\x02@@"
	   "yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy"
	   "\xff\x09\x00\x00\x00\x00\x00\x00\x00\x00\x00"),
	"hash f=v 12=-1 300=-9000000 70000=5000000000 =Z"},
    /* Lists: one by one, a ziplist, several, and as from Redis 7.0 on. */
    {BYTES(
	 "\x01\x03\x01\x61\xc0\x05\x02\x30\x30\x0a\x00ud\x81\xd5)\x1a\x95\x8a"),
	"list a 5 00"},
    {BYTES("\x0a\x1e\x1e\x00\x00\x00\x1a\x00\x00\x00\x05\x00\x00\x01\x61\x03"
	   "\xfe\xfd\x03\xc0,"
	   "\x01\x04\xd0p\x11\x01\x00\x06\x01\x62\xff\x0a\x00\x39\xdd\xcc\xf1"
	   "\x12\xb2&\xec"),
	"list a -3 300 70000 b"},
    {BYTES("\x0e\x02\x10\x10\x00\x00\x00\x0d\x00\x00\x00\x02\x00\x00\x01\x61"
	   "\x03\xf8\xff\x11\x11\x00\x00\x00\x0d\x00\x00\x00\x02\x00\x00\x01"
	   "\x62\x03\xfe\xff\xff\x0a\x00\x0f\xc3(\xd0)\xaaP8"),
	"list a 7 b -1"},
    {BYTES("\x12\x02\x01\x04long\x02\x0c\x0c\x00\x00\x00\x02\x00\x81\x61\x02"
	   "\x07\x01\xff\x0a\x00\xe8\x16\x19\x83\xfd\xa9\x64\xf3"),
	"list long a 7"},
    /* Sorted sets: one by one with scores as texts and as numbers, packed. */
    {BYTES("\x03\x03\x01\x61\x03\x31.5\x01\x62\xff\x01\x63\xfe\x0a\x00\xec}"
	   "\xee\x8c\xbb\x92\x87X"),
	"zset a=1.5 b=-inf c=inf"},
    {BYTES("\x05\x02\x01\x61\x00\x00\x00\x00\x00\x00\xf8\x3f\x01\x62\x00\x00"
	   "\x00\x00\x00\x00\x00\xc0\x0a\x00\x33\x38\x18\xd0:\x99\xd3\xd3"),
	"zset a=1.5 b=-2"},
    {BYTES("\x0c\x19\x19\x00\x00\x00\x13\x00\x00\x00\x04\x00\x00\x01\x62\x03"
	   "\xfe\xfe\x03\x01\x61\x03\x03\x31."
	   "5\xff\x0a\x00\x0d\xfe\x05\x7f\xd5\x36\x7f\x66"),
	"zset b=-2 a=1.5"},
    {BYTES("\x11\x16\x16\x00\x00\x00\x04\x00\x81\x62\x02\x02\x01\x81\x61\x02"
	   "\x85\x31\x65+30\x06\xff\x0a\x00\xf7\x0f\x43\xdc+\x9f%F"),
	"zset b=2 a=1e+30"},
    /* Streams, in which some entries were deleted: from 7.0 on, and before. */
    {BYTES(
	 "\x13\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00"
	 "\x00\x01@"
	 "TT\x00\x00\x00\x22\x00\x03\x01\x02\x01\x01\x01\x81\x61\x02\x00\x01"
	 "\x02\x01\x00\x01\x00\x01\x01\x01\x04\x01\x03\x01\x00\x01\x01\x01\x81x"
	 "\x02\x04\x01\x00\x01\x02\x01\xdf\xff\x02\x02\x01\x81\x62\x02\x02\x01"
	 "\x81\x63\x02\x03\x01\x08\x01\x02\x01\x03\x01\xdf\xff\x02\x81y\x02\x04"
	 "\x01\x03\x01\x04\x01\xdf\xff\x02\x81z\x02\x04\x01\xff\x03\x05\x00\x01"
	 "\x01\x05\x00\x05\x00\x0a\x00\xf5\xf2\x03\x86\x10\xa3!\x9f"),
	"stream 1-1 a 1 3-0 b 2 c 3 4-0 a y last 5-0 deleted 5-0 added 5"},
    {BYTES("\x0f\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00"
	   "\x00\x00\x01@"
	   "TT\x00\x00\x00\x22\x00\x03\x01\x02\x01\x01\x01\x81\x61\x02\x00\x01"
	   "\x02\x01\x00\x01\x00\x01\x01\x01\x04\x01\x03\x01\x00\x01\x01\x01"
	   "\x81x\x02\x04\x01\x00\x01\x02\x01\xdf\xff\x02\x02\x01\x81\x62\x02"
	   "\x02\x01\x81\x63\x02\x03\x01\x08\x01\x02\x01\x03\x01\xdf\xff\x02"
	   "\x81y\x02\x04\x01\x03\x01\x04\x01\xdf\xff\x02\x81z\x02\x04\x01\xff"
	   "\x03\x05\x00\x00\x0a\x00\xcat\xdc=Z)\xff\x8e"),
	"stream 1-1 a 1 3-0 b 2 c 3 4-0 a y last 5-0 deleted 0-0 added 3"},
};

/* Shows an entry, or the state marker after the last one. */
static void
show_entry(const struct element *element, bool is_last, struct buffer *out)
{
	struct stream_id id = stream_id_load(element->member.data);
	struct slice fields = element->value;
	struct stream_state state;
	struct slice text;

	if (is_last) {
		CU_ASSERT_TRUE_FATAL(stream_state_take(element, &state));
		buffer_printf(out, "last %u-%u deleted %u-%u added %u",
		    (unsigned)state.last.ms, (unsigned)state.last.number,
		    (unsigned)state.deleted.ms, (unsigned)state.deleted.number,
		    (unsigned)state.added);
		return;
	}
	buffer_printf(out, "%u-%u", (unsigned)id.ms, (unsigned)id.number);
	while (varint_sized_take(&fields, &text)) {
		buffer_append_byte(out, ' ');
		buffer_append_slice(out, text);
	}
}

/* Writes the value that the list makes as the rows above have it. */
static void
show(struct slice list, struct arena *memory, struct buffer *out,
    struct slice *value)
{
	struct element element;
	struct packed packed = {0};

	CU_ASSERT_TRUE_FATAL(elements_check(list));
	CU_ASSERT_EQUAL(elements_mutation_op(list), ELEMENTS_REPLACE);
	*value = listed_value(list, memory);
	CU_ASSERT_TRUE_FATAL(packed_open(*value, &packed));
	buffer_printf(out, "%s", value_type_name(packed.type));
	while (packed_next(&packed, &element)) {
		buffer_append_byte(out, ' ');
		if (packed.type == VALUE_STREAM) {
			show_entry(&element, packed.count == 0, out);
			continue;
		}
		buffer_append_slice(out, element.member);
		if (packed.type == VALUE_HASH)
			buffer_append_byte(out, '=');
		if (packed.type == VALUE_SORTED_SET)
			buffer_printf(out, "=%g", score_load(element.value));
		else
			buffer_append_slice(out, element.value);
	}
}

/* Replaces 64 times the same letter by a Z. */
static void
shorten(struct buffer *text)
{
	uint8_t *bytes = text->data + text->start;
	size_t size = buffer_size(text);

	for (size_t i = 0; i + 64 <= size; i++)
		if (bytes[i] > ' ' &&
		    memcmp(bytes + i, bytes + i + 1, 63) == 0 &&
		    (i + 64 == size || bytes[i + 64] != bytes[i])) {
			bytes[i] = 'Z';
			memmove(bytes + i + 1, bytes + i + 64, size - i - 64);
			text->end -= 63;
			return;
		}
}

static void
elements_are_read_and_written(void)
{
	for (size_t i = 0; i < SUITE_COUNT(typed); i++) {
		struct buffer dump = as_version(typed[i].dump, 10);
		struct arena memory = {0};

		/* A dumped value is read back. */
		for (int round = 0; round < 2; round++) {
			struct buffer list = {0};
			struct buffer text = {0};
			enum value_type type;
			struct slice value;
			struct error err;

			ASSERT_OK(resp_dump_decode(buffer_slice(&dump),
				      VALUE_BYTES_MAX, &type, &list, &err),
			    &err);
			show(buffer_slice(&list), &memory, &text, &value);
			shorten(&text);
			CU_ASSERT_TRUE(slice_equal(buffer_slice(&text),
			    slice_of_string(typed[i].elements)));
			buffer_clear(&dump, SIZE_MAX);
			resp_dump_encode(
			    RESP_DUMP_ANY_VERSION, type, value, &dump);
			buffer_deinit(&list);
			buffer_deinit(&text);
		}
		arena_deinit(&memory);
		buffer_deinit(&dump);
	}
}

/* The type and the version of a dump of what was read from another. */
static void
encode_again(struct slice dump, uint8_t *number, uint8_t *version)
{
	struct arena memory = {0};
	struct buffer list = {0};
	struct buffer again = {0};
	enum value_type type;
	struct error err;

	ASSERT_OK(
	    resp_dump_decode(dump, VALUE_BYTES_MAX, &type, &list, &err), &err);
	resp_dump_encode(RESP_DUMP_ANY_VERSION, type,
	    listed_value(buffer_slice(&list), &memory), &again);
	*number = buffer_slice(&again).data[0];
	*version = again.data[again.end - VERSION_BYTES_BEHIND];
	buffer_deinit(&again);
	buffer_deinit(&list);
	arena_deinit(&memory);
}

static void
each_value_is_dumped_for_the_oldest_redis_that_has_all_of_it(void)
{
	static const struct {
		const char *type;
		uint8_t number;
		uint8_t version;
	} rows[] = {{"hash", 4, 6}, {"set", 2, 6}, {"list", 1, 6},
	    {"zset", 5, 8}, {"stream", 15, 9}};

	for (size_t i = 0; i < SUITE_COUNT(typed); i++) {
		bool has_lost = strstr(typed[i].elements, "added 5") != NULL;
		struct buffer dump = as_version(typed[i].dump, 10);
		size_t row = 0;
		uint8_t number;
		uint8_t version;

		while (strncmp(typed[i].elements, rows[row].type,
			   strlen(rows[row].type)) != 0)
			row++;
		encode_again(buffer_slice(&dump), &number, &version);
		CU_ASSERT_EQUAL(number, has_lost ? 19 : rows[row].number);
		CU_ASSERT_EQUAL(version, has_lost ? 10 : rows[row].version);
		buffer_deinit(&dump);
	}
}

static void
consumer_groups_are_not_left_out(void)
{
	static const struct slice dump = BYTES(
	    "\x13\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00"
	    "\x00\x00\x01@"
	    "TT\x00\x00\x00\x22\x00\x03\x01\x02\x01\x01\x01\x81\x61\x02\x00\x01"
	    "\x02\x01\x00\x01\x00\x01\x01\x01\x04\x01\x03\x01\x00\x01\x01\x01"
	    "\x81x\x02\x04\x01\x00\x01\x02\x01\xdf\xff\x02\x02\x01\x81\x62\x02"
	    "\x02\x01\x81\x63\x02\x03\x01\x08\x01\x02\x01\x03\x01\xdf\xff\x02"
	    "\x81y\x02\x04\x01\x03\x01\x04\x01\xdf\xff\x02\x81z\x02\x04\x01\xff"
	    "\x03\x05\x00\x01\x01\x00\x00\x03\x01\x01g\x00\x00\x81\xff\xff\xff"
	    "\xff\xff\xff\xff\xff\x00\x00\x0a\x00s\xfe\xd5\x86\xf4M\xa0<");
	struct buffer list = {0};
	enum value_type type;
	struct error err;

	CU_ASSERT_EQUAL(
	    resp_dump_decode(dump, VALUE_BYTES_MAX, &type, &list, &err),
	    STATUS_OK);
	CU_ASSERT_TRUE(elements_check(buffer_slice(&list)));
	CU_ASSERT_EQUAL(tree_record_count(
			    type, elements_named(buffer_slice(&list)).elements),
	    1);
	buffer_deinit(&list);
}

/* Its checksum made right again, nothing reaches beyond its bounds. */
static void
damage_is_refused_or_harmless(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (int i = 0; i < 20000; i++) {
		struct slice dump = i % 2 == 0
		    ? dumped[rng_below(&rng, SUITE_COUNT(dumped))].dump
		    : typed[rng_below(&rng, SUITE_COUNT(typed))].dump;
		struct buffer damaged = {0};
		enum value_type type;
		struct buffer value = {0};
		struct error err;
		uint8_t *bytes;

		buffer_append_slice(&damaged, dump);
		bytes = damaged.data + damaged.start;
		bytes[rng_below(&rng, dump.size)] ^=
		    (uint8_t)(1 + rng_below(&rng, 255));
		CU_ASSERT_EQUAL(resp_dump_decode(buffer_slice(&damaged), 1000,
				    &type, &value, &err),
		    STATUS_INVALID);
		resp_dump_sign(bytes, dump.size);
		if (resp_dump_decode(buffer_slice(&damaged), 1000, &type,
			&value, &err) == STATUS_OK)
			CU_ASSERT_TRUE(type == VALUE_STRING
				? buffer_size(&value) <= 1000
				: elements_check(buffer_slice(&value)));
		buffer_deinit(&damaged);
		buffer_deinit(&value);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_redis_has_dumped_is_read),
	    SUITE_CASE(strings_are_dumped_for_every_redis),
	    SUITE_CASE(dumps_of_all_versions_are_read),
	    SUITE_CASE(what_is_written_comes_back),
	    SUITE_CASE(elements_are_read_and_written),
	    SUITE_CASE(
		each_value_is_dumped_for_the_oldest_redis_that_has_all_of_it),
	    SUITE_CASE(consumer_groups_are_not_left_out),
	    SUITE_CASE(damage_is_refused_or_harmless),
	};

	return suite_run("resp_dump", cases, SUITE_COUNT(cases), argc, argv);
}
