#include "common/protocols/rdb/rdb.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/protocols/rdb/rdb_input.h"
#include "common/protocols/rdb/redis_pack.h"

/* The two highest bits of a size say how it is written. */
#define SIZE_KIND 0xc0u
#define SIZE_6_BITS 0x00u
#define SIZE_14_BITS 0x40u
#define SIZE_32_BITS 0x80u
#define SIZE_64_BITS 0x81u
#define STRING_INT8 0xc0u
#define STRING_INT16 0xc1u
#define STRING_INT32 0xc2u
#define STRING_LZF 0xc3u

/* A longer string cannot be a 32-bit integer. */
#define INTEGER_BYTES_MAX 11

/* Writing */

/* Writes a string in Redis's integer encoding, if it is a 32-bit integer. */
static bool
append_integer(struct slice value, struct buffer *out)
{
	uint8_t *place;
	int64_t number;

	if (value.size > INTEGER_BYTES_MAX || !decimal_parse(value, &number) ||
	    number != (int32_t)number)
		return false;
	place = buffer_reserve(out, 5);
	u32_store(place + 1, (uint32_t)number);
	if (number == (int8_t)number) {
		place[0] = STRING_INT8;
		buffer_commit(out, 2);
	} else if (number == (int16_t)number) {
		place[0] = STRING_INT16;
		buffer_commit(out, 3);
	} else {
		place[0] = STRING_INT32;
		buffer_commit(out, 5);
	}
	return true;
}

void
rdb_append_size(struct buffer *out, uint64_t size)
{
	if (size < 1u << 14) {
		if (size >= 1u << 6)
			buffer_append_byte(
			    out, (uint8_t)(SIZE_14_BITS | size >> 8));
		buffer_append_byte(out, (uint8_t)size);
		return;
	}
	buffer_append_byte(
	    out, size <= UINT32_MAX ? SIZE_32_BITS : SIZE_64_BITS);
	for (int shift = size <= UINT32_MAX ? 24 : 56; shift >= 0; shift -= 8)
		buffer_append_byte(out, (uint8_t)(size >> shift));
}

void
rdb_append_bytes(struct buffer *out, struct slice bytes)
{
	rdb_append_size(out, bytes.size);
	buffer_append_slice(out, bytes);
}

void
rdb_append_string(struct buffer *out, struct slice string)
{
	if (!append_integer(string, out))
		rdb_append_bytes(out, string);
}

/* Reading */

/* The largest encoded size of one LZF token. */
#define PACKED_PART_BYTES_MAX 33u

/* Returns true if `size` bytes are in memory, reading more if needed. */
static inline bool
has_bytes(struct rdb *rdb, size_t size)
{
	return LIKELY(rdb->rest.size >= size) ||
	    (rdb->input != NULL &&
		rdb_input_fill(rdb->input, &rdb->rest, size));
}

bool
rdb_take_bytes(struct rdb *rdb, size_t size, struct slice *out)
{
	return has_bytes(rdb, size) && bytes_take(&rdb->rest, size, out);
}

/* Waits for no byte beyond the first that differs. */
bool
rdb_continues_with(struct rdb *rdb, struct slice bytes)
{
	for (size_t i = 0; i < bytes.size; i++)
		if (!has_bytes(rdb, i + 1) ||
		    rdb->rest.data[i] != bytes.data[i])
			return false;
	return true;
}

/* Takes a number whose highest byte comes first. */
static bool
take_number(struct rdb *rdb, size_t size, uint64_t *out)
{
	struct slice taken;

	if (!rdb_take_bytes(rdb, size, &taken))
		return false;
	*out = 0;
	for (size_t i = 0; i < size; i++)
		*out = *out << 8 | taken.data[i];
	return true;
}

/* Reads the rest of a size after its first byte. False if it is not a size. */
static bool
take_size(struct rdb *rdb, uint8_t first, uint64_t *out)
{
	uint64_t low;

	if ((first & SIZE_KIND) == SIZE_6_BITS) {
		*out = first;
		return true;
	}
	if ((first & SIZE_KIND) == SIZE_14_BITS) {
		if (!take_number(rdb, 1, &low))
			return false;
		*out = (uint64_t)(first & ~SIZE_KIND) << 8 | low;
		return true;
	}
	return (first == SIZE_32_BITS && take_number(rdb, 4, out)) ||
	    (first == SIZE_64_BITS && take_number(rdb, 8, out));
}

bool
rdb_take_size(struct rdb *rdb, uint64_t *out)
{
	struct slice first;

	return rdb_take_bytes(rdb, 1, &first) &&
	    take_size(rdb, first.data[0], out);
}

bool
rdb_skip_sizes(struct rdb *rdb, unsigned count)
{
	uint64_t size;

	for (; count > 0; count--)
		if (!rdb_take_size(rdb, &size))
			return false;
	return true;
}

/* Consumes `size` bytes, and appends them unless `out` is NULL. */
static bool
move_bytes(struct rdb *rdb, uint64_t size, struct buffer *out)
{
	while (size > 0) {
		struct slice part;

		if (!has_bytes(rdb, 1))
			return false;
		(void)bytes_take(
		    &rdb->rest, u64_min(size, rdb->rest.size), &part);
		if (out != NULL)
			buffer_append_slice(out, part);
		size -= part.size;
	}
	return true;
}

bool
rdb_skip_bytes(struct rdb *rdb, uint64_t size)
{
	return move_bytes(rdb, size, NULL);
}

/* Decompresses one LZF token: a literal run, or a back reference. */
static bool
unpack_part(struct slice *packed, uint8_t *to, size_t *done, size_t size)
{
	uint8_t head;
	uint8_t byte = 0;
	struct slice fresh;
	size_t length;
	size_t back;

	if (!u8_take(packed, &head))
		return false;
	length = head >> 5;
	if (length == 0) {
		if (!bytes_take(packed, head + 1u, &fresh) ||
		    fresh.size > size - *done)
			return false;
		memcpy(to + *done, fresh.data, fresh.size);
		*done += fresh.size;
		return true;
	}
	if (length == 7 && !u8_take(packed, &byte))
		return false;
	length += byte + 2u;
	if (!u8_take(packed, &byte))
		return false;
	back = ((head & 0x1fu) << 8 | byte) + 1u;
	if (back > *done || length > size - *done)
		return false;
	/* The source may overlap the output. */
	for (; length > 0; length--, (*done)++)
		to[*done] = to[*done - back];
	return true;
}

static bool
unpack(struct rdb *rdb, uint64_t packed_size, size_t size, struct buffer *out)
{
	uint8_t *to = buffer_reserve(out, size);
	size_t done = 0;

	while (packed_size > 0) {
		size_t part = u64_min(packed_size, PACKED_PART_BYTES_MAX);
		struct slice packed;

		if (!has_bytes(rdb, part))
			return false;
		packed = slice_of(rdb->rest.data, part);
		if (!unpack_part(&packed, to, &done, size))
			return false;
		part -= packed.size;
		packed_size -= part;
		(void)bytes_take(&rdb->rest, part, &packed);
	}
	buffer_commit(out, done);
	return done == size;
}

static bool
take_integer(struct rdb *rdb, size_t size, struct buffer *out)
{
	char text[DECIMAL_BYTES_MAX];
	int64_t value;

	if (!has_bytes(rdb, size) ||
	    !redis_pack_take_integer(&rdb->rest, size, &value))
		return false;
	buffer_append(out, text, decimal_format(value, text));
	return true;
}

bool
rdb_take_string(struct rdb *rdb, size_t bytes_max, struct buffer *out)
{
	uint64_t packed_size = 0;
	struct slice taken;
	uint64_t size;
	uint8_t first;

	if (!rdb_take_bytes(rdb, 1, &taken))
		return false;
	first = taken.data[0];
	if (first >= STRING_INT8 && first <= STRING_INT32)
		return take_integer(
		    rdb, (size_t)1 << (first - STRING_INT8), out);
	if (first == STRING_LZF ? !rdb_take_size(rdb, &packed_size) ||
		    !rdb_take_size(rdb, &size)
				: !take_size(rdb, first, &size))
		return false;
	if (size > bytes_max) {
		rdb->large_bytes = size;
		return move_bytes(
		    rdb, first == STRING_LZF ? packed_size : size, NULL);
	}
	return first == STRING_LZF ? unpack(rdb, packed_size, (size_t)size, out)
				   : move_bytes(rdb, size, out);
}

bool
rdb_skip_string(struct rdb *rdb)
{
	uint64_t large_bytes = rdb->large_bytes;
	struct buffer number = {0};
	bool is_right = rdb_take_string(rdb, 0, &number);

	rdb->large_bytes = large_bytes;
	buffer_deinit(&number);
	return is_right;
}
