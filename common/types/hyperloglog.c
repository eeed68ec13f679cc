#include "common/types/hyperloglog.h"

#include <math.h>
#include <string.h>

#include "common/codec/integer.h"

/* The bits of a hash that select the register, and those that remain. */
#define INDEX_BITS 14
#define REST_BITS 50

#define FORM_AT 4
#define DENSE 0
#define SPARSE 1

/* In the last byte of the header: the cached cardinality is stale. */
#define IS_STALE 0x80

/*
 * Runs: 00nnnnnn are n + 1 registers with 0, 01nnnnnn and a byte the same with
 * 14 bits, and 1vvvvvnn are n + 1 with v + 1.
 */
#define ZEROES_MAX 64u
#define MANY_ZEROES 0x40
#define VALUES 0x80
#define VALUES_MAX 4u
#define SPARSE_VALUE_MAX 32

/* A longer sparse encoding becomes dense, as in Redis by default. */
#define SPARSE_BYTES_MAX 3000

/* Elements */

/* MurmurHash64A: it is part of the format. */
static uint64_t
hash(struct slice element)
{
	const uint64_t factor = 0xc6a4a7935bd1e995;
	uint64_t sum = 0xadc83b19 ^ element.size * factor;
	uint64_t last = 0;

	for (; element.size >= sizeof(uint64_t);
	     element.data += sizeof(uint64_t),
	     element.size -= sizeof(uint64_t)) {
		uint64_t word = u64_load(element.data) * factor;

		sum = (sum ^ (word ^ word >> 47) * factor) * factor;
	}
	for (size_t i = 0; i < element.size; i++)
		last |= (uint64_t)element.data[i] << 8 * i;
	if (element.size > 0)
		sum = (sum ^ last) * factor;
	sum = (sum ^ sum >> 47) * factor;
	return sum ^ sum >> 47;
}

bool
hll_add(struct hll *hll, struct slice element)
{
	uint64_t bits = hash(element);
	uint8_t *place = &hll->registers[bits % HLL_REGISTERS];
	uint64_t rest = bits >> INDEX_BITS | UINT64_C(1) << REST_BITS;
	uint8_t value = (uint8_t)(__builtin_ctzll(rest) + 1);

	if (value <= *place)
		return false;
	*place = value;
	return true;
}

void
hll_merge(struct hll *hll, const struct hll *other)
{
	hll->is_dense |= other->is_dense;
	for (size_t i = 0; i < HLL_REGISTERS; i++)
		if (other->registers[i] > hll->registers[i])
			hll->registers[i] = other->registers[i];
}

/* Reading */

static void
read_dense(struct slice bytes, struct hll *out)
{
	for (size_t i = 0; i < HLL_REGISTERS; i++) {
		size_t bit = i * 6;
		unsigned two = bytes.data[bit / 8];

		if (bit / 8 + 1 < bytes.size)
			two |= (unsigned)bytes.data[bit / 8 + 1] << 8;
		out->registers[i] = two >> bit % 8 & 0x3f;
	}
}

static bool
read_sparse(struct slice bytes, struct hll *out)
{
	size_t end = 0;

	while (bytes.size > 0) {
		uint8_t first = bytes.data[0];
		bool is_long = (first & (VALUES | MANY_ZEROES)) == MANY_ZEROES;
		uint8_t value = 0;
		size_t count = (first & 0x3fu) + 1;

		if (is_long && bytes.size < 2)
			return false;
		if (is_long)
			count = ((first & 0x3fu) << 8 | bytes.data[1]) + 1;
		if ((first & VALUES) != 0) {
			value = (uint8_t)((first >> 2 & 0x1f) + 1);
			count = (first & 3u) + 1;
		}
		if (count > HLL_REGISTERS - end)
			return false;
		memset(out->registers + end, value, count);
		end += count;
		bytes.data += 1 + is_long;
		bytes.size -= 1 + (size_t)is_long;
	}
	return end == HLL_REGISTERS;
}

enum hll_form
hll_open(struct slice value, struct hll *out)
{
	struct slice registers;
	uint8_t form;

	if (value.size < HLL_HEAD_BYTES || memcmp(value.data, "HYLL", 4) != 0)
		return HLL_OTHER;
	form = value.data[FORM_AT];
	if (form > SPARSE || (form == DENSE && value.size != HLL_BYTES_MAX))
		return HLL_OTHER;
	registers =
	    slice_of(value.data + HLL_HEAD_BYTES, value.size - HLL_HEAD_BYTES);
	*out = (struct hll){.is_dense = form == DENSE};
	memcpy(out->head, value.data + HLL_HEAD_BYTES - sizeof(out->head),
	    sizeof(out->head));
	if (form == SPARSE)
		return read_sparse(registers, out) ? HLL_VALID : HLL_DAMAGED;
	read_dense(registers, out);
	return HLL_VALID;
}

/* Writing */

static void
write_dense(const struct hll *hll, struct buffer *out)
{
	size_t size = HLL_BYTES_MAX - HLL_HEAD_BYTES;
	uint8_t *bytes = buffer_reserve(out, size);

	memset(bytes, 0, size);
	for (size_t i = 0; i < HLL_REGISTERS; i++) {
		size_t bit = i * 6;
		unsigned two = (unsigned)hll->registers[i] << bit % 8;

		bytes[bit / 8] |= (uint8_t)two;
		if (two > UINT8_MAX)
			bytes[bit / 8 + 1] |= (uint8_t)(two >> 8);
	}
	buffer_commit(out, size);
}

/* Appends a run of `count` registers with the same value. */
static void
write_run(struct buffer *out, uint8_t value, size_t count)
{
	if (value == 0 && count > ZEROES_MAX)
		buffer_append_byte(
		    out, (uint8_t)(MANY_ZEROES | (count - 1) >> 8));
	if (value == 0)
		buffer_append_byte(out, (uint8_t)(count - 1));
	while (value > 0 && count > 0) {
		size_t some = count < VALUES_MAX ? count : VALUES_MAX;

		buffer_append_byte(out,
		    (uint8_t)(VALUES | (value - 1) << 2 | (int)(some - 1)));
		count -= some;
	}
}

/* False if that would be too long, or has no way to write a value. */
static bool
write_sparse(const struct hll *hll, struct buffer *out)
{
	size_t start = buffer_size(out) - HLL_HEAD_BYTES;
	size_t count;

	for (size_t i = 0; i < HLL_REGISTERS; i += count) {
		uint8_t value = hll->registers[i];

		for (count = 1; i + count < HLL_REGISTERS &&
		     hll->registers[i + count] == value;)
			count++;
		if (value > SPARSE_VALUE_MAX)
			return false;
		write_run(out, value, count);
		if (buffer_size(out) - start > SPARSE_BYTES_MAX)
			return false;
	}
	return true;
}

void
hll_write(const struct hll *hll, struct buffer *out)
{
	size_t start = buffer_size(out);
	uint8_t head[HLL_HEAD_BYTES] = {'H', 'Y', 'L', 'L', SPARSE};

	memcpy(head + sizeof(head) - sizeof(hll->head), hll->head,
	    sizeof(hll->head));
	head[sizeof(head) - 1] |= IS_STALE;
	buffer_append(out, head, sizeof(head));
	if (!hll->is_dense && write_sparse(hll, out))
		return;
	out->end = out->start + start + sizeof(head);
	out->data[out->start + start + FORM_AT] = DENSE;
	write_dense(hll, out);
}

/*
 * Counting, as in "New cardinality estimation algorithms for HyperLogLog
 * sketches" by Otmar Ertl: sigma stands for registers with 0, tau for those
 * that are full.
 */

static double
sigma(double share)
{
	double sum = share;
	double weight = 1;
	double before;

	if (share == 1)
		return INFINITY;
	do {
		share *= share;
		before = sum;
		sum += share * weight;
		weight += weight;
	} while (sum != before);
	return sum;
}

static double
tau(double share)
{
	double sum = 1 - share;
	double weight = 1;
	double before;

	if (share == 0 || share == 1)
		return 0;
	do {
		share = sqrt(share);
		before = sum;
		weight *= 0.5;
		sum -= (1 - share) * (1 - share) * weight;
	} while (sum != before);
	return sum / 3;
}

uint64_t
hll_count(const struct hll *hll)
{
	/* 1 / (2 ln 2) */
	const double alpha = 0.721347520444481703680;
	const double all = HLL_REGISTERS;
	uint32_t counts[64] = {0};
	double sum;

	for (size_t i = 0; i < HLL_REGISTERS; i++)
		counts[hll->registers[i] & 0x3f]++;
	sum = all * tau((all - counts[REST_BITS + 1]) / all);
	for (int i = REST_BITS; i >= 1; i--)
		sum = (sum + counts[i]) * 0.5;
	sum += all * sigma(counts[0] / all);
	return (uint64_t)llround(alpha * all * all / sum);
}
