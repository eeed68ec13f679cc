#include "common/protocols/rdb/rdb_bitmap.h"

#include <string.h>

#include "common/codec/integer.h"
#include "common/protocols/rdb/redis_pack.h"

/* The first number of a 32-bit bitmap. */
#define COOKIE_WITHOUT_RUNS 12346
#define COOKIE_WITH_RUNS 12347 /* in its lower half */

/* With runs, a bitmap of fewer containers has no table of offsets. */
#define OFFSETS_CONTAINERS_MIN 4

/* A container has the bits that share all but the lowest 16 of their offset. */
#define CONTAINER_BITS 65536u
#define ARRAY_COUNT_MAX 4096u

struct expansion {
	struct slice rest;
	uint8_t *bytes;
	uint64_t bit_count;
	uint64_t next_bit; /* set bits come in ascending order */
};

/* Redis counts from the highest bit of each byte. */
static bool
set_bits(struct expansion *out, uint64_t first, uint64_t count)
{
	if (first < out->next_bit || first >= out->bit_count ||
	    count > out->bit_count - first)
		return false;
	out->next_bit = first + count;
	while (first < out->next_bit) {
		uint64_t whole_bytes =
		    first % 8 == 0 ? (out->next_bit - first) / 8 : 0;

		if (whole_bytes > 0)
			memset(out->bytes + first / 8, 0xff, whole_bytes);
		else
			out->bytes[first / 8] |= (uint8_t)(0x80u >> first % 8);
		first += whole_bytes > 0 ? 8 * whole_bytes : 1;
	}
	return true;
}

static bool
take_runs(struct expansion *out, uint64_t base)
{
	uint16_t count;
	uint16_t first;
	uint16_t further;

	if (!u16_take(&out->rest, &count))
		return false;
	for (; count > 0; count--)
		if (!u16_take(&out->rest, &first) ||
		    !u16_take(&out->rest, &further) ||
		    !set_bits(out, base + first, further + 1u))
			return false;
	return true;
}

static bool
take_array(struct expansion *out, uint64_t base, uint32_t count)
{
	uint16_t bit;

	for (; count > 0; count--)
		if (!u16_take(&out->rest, &bit) ||
		    !set_bits(out, base + bit, 1))
			return false;
	return true;
}

static bool
take_bitset(struct expansion *out, uint64_t base)
{
	struct slice bits;

	if (!bytes_take(&out->rest, CONTAINER_BITS / 8, &bits))
		return false;
	for (uint32_t i = 0; i < CONTAINER_BITS; i++)
		if ((bits.data[i / 8] >> i % 8 & 1) != 0 &&
		    !set_bits(out, base + i, 1))
			return false;
	return true;
}

/* Reads a 32-bit bitmap, whose offsets count from `base`. */
static bool
take_bucket(struct expansion *out, uint64_t base)
{
	struct slice run_flags = SLICE_EMPTY;
	struct slice heads;
	struct slice offsets;
	uint32_t cookie;
	uint32_t count;

	if (!u32_take(&out->rest, &cookie))
		return false;
	count = (cookie >> 16) + 1;
	if ((uint16_t)cookie == COOKIE_WITH_RUNS
		? !bytes_take(&out->rest, (count + 7) / 8, &run_flags)
		: cookie != COOKIE_WITHOUT_RUNS ||
		    !u32_take(&out->rest, &count))
		return false;
	if (!bytes_take(&out->rest, (size_t)count * 4, &heads) ||
	    ((run_flags.size == 0 || count >= OFFSETS_CONTAINERS_MIN) &&
		!bytes_take(&out->rest, (size_t)count * 4, &offsets)))
		return false;
	for (size_t i = 0; i < count; i++) {
		const uint8_t *head = heads.data + 4 * i;
		uint64_t first =
		    base + (uint64_t)u16_load(head) * CONTAINER_BITS;
		uint32_t set_count = u16_load(head + 2) + 1u;
		bool has_runs = run_flags.size > 0 &&
		    (run_flags.data[i / 8] >> i % 8 & 1) != 0;

		if (!(has_runs ? take_runs(out, first)
			    : set_count <= ARRAY_COUNT_MAX
			    ? take_array(out, first, set_count)
			    : take_bitset(out, first)))
			return false;
	}
	return true;
}

static bool
expand(struct slice saved, size_t size, struct buffer *string)
{
	struct expansion out = {.rest = saved,
	    .bytes = buffer_reserve(string, size + 1),
	    .bit_count = (uint64_t)size * 8};
	uint64_t buckets;
	uint32_t high;

	memset(out.bytes, 0, size);
	buffer_commit(string, size);
	if (!u64_take(&out.rest, &buckets))
		return false;
	for (; buckets > 0; buckets--)
		if (!u32_take(&out.rest, &high) ||
		    !take_bucket(&out, (uint64_t)high << 32))
			return false;
	return out.rest.size == 0;
}

bool
rdb_bitmap_take(struct rdb *rdb, size_t bytes_max, struct buffer *out)
{
	struct buffer saved = {0};
	uint64_t size;
	bool is_valid;

	if (!rdb_take_size(rdb, &size))
		return false;
	if (size > bytes_max) {
		rdb->large_bytes = size;
		return rdb_skip_string(rdb);
	}
	is_valid = rdb_take_string(rdb, REDIS_PACK_BYTES_MAX, &saved) &&
	    (rdb->large_bytes > 0 ||
		expand(buffer_slice(&saved), (size_t)size, out));
	buffer_deinit(&saved);
	return is_valid;
}
