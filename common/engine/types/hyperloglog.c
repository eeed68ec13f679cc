#include "common/engine/types/hyperloglog.h"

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

/* A group is 8 registers, which fill 6 bytes. */
#define REGISTER_BITS 6u
#define REGISTER_MASK 0x3fu
#define GROUP_REGISTERS 8u
#define GROUP_BYTES 6u
#define GROUP_MASK UINT64_C(0xffffffffffff)
#define GROUP_ONES (GROUP_MASK / REGISTER_MASK) /* all registers are 1 */
#define EVEN_REGISTERS UINT64_C(0x03f03f03f03f)
#define EVEN_CARRIES UINT64_C(0x040040040040)

/* Registers */

static uint8_t
get_register(const struct hll *hll, size_t index)
{
	size_t bit = index * REGISTER_BITS;

	return (unsigned)u16_load(hll->registers + bit / 8) >> bit % 8 &
	    REGISTER_MASK;
}

static void
set_register(struct hll *hll, size_t index, uint8_t value)
{
	size_t bit = index * REGISTER_BITS;
	uint8_t *bytes = hll->registers + bit / 8;
	unsigned others = u16_load(bytes) & ~(REGISTER_MASK << bit % 8);

	u16_store(bytes, (uint16_t)(others | (unsigned)value << bit % 8));
}

static uint64_t
load_group(const struct hll *hll, size_t offset)
{
	return u64_load(hll->registers + offset) & GROUP_MASK;
}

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
	size_t index = bits % HLL_REGISTERS;
	uint64_t rest = bits >> INDEX_BITS | UINT64_C(1) << REST_BITS;
	uint8_t value = (uint8_t)(__builtin_ctzll(rest) + 1);

	if (value <= get_register(hll, index))
		return false;
	set_register(hll, index, value);
	return true;
}

/* Two groups, in a vector that every amd64 and arm64 processor has. */
typedef uint64_t group_pair __attribute__((vector_size(16)));

/* The bits above each group are those of the next one. */
static group_pair
load_pair(const struct hll *hll, size_t offset)
{
	return (group_pair){u64_load(hll->registers + offset),
	    u64_load(hll->registers + offset + GROUP_BYTES)};
}

/* Returns the maximum of each of the even registers. */
static group_pair
merge_even(group_pair left, group_pair right)
{
	group_pair excess;
	group_pair carries;

	right &= EVEN_REGISTERS;
	/* The bit above a register survives where the left is not smaller. */
	excess = ((left & EVEN_REGISTERS) | EVEN_CARRIES) - right;
	carries = excess & EVEN_CARRIES;
	return right + (excess & (carries - (carries >> REGISTER_BITS)));
}

void
hll_merge(struct hll *hll, const struct hll *other)
{
	hll->is_dense |= other->is_dense;
	for (size_t at = 0; at < HLL_DENSE_BYTES;
	     at += 2 * (size_t)GROUP_BYTES) {
		group_pair left = load_pair(hll, at);
		group_pair right = load_pair(other, at);
		group_pair odd =
		    merge_even(left >> REGISTER_BITS, right >> REGISTER_BITS);
		group_pair both =
		    merge_even(left, right) | odd << REGISTER_BITS;

		/* The second store replaces the last two bytes of the first. */
		u64_store(hll->registers + at, both[0]);
		u48_store(hll->registers + at + GROUP_BYTES, both[1]);
	}
}

/* Reading */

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
		for (size_t i = 0; value > 0 && i < count; i++)
			set_register(out, end + i, value);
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
	memcpy(out->registers, registers.data, registers.size);
	return HLL_VALID;
}

/* Writing */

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

/* Returns the first register after `index` that does not have `value`. */
static size_t
find_run_end(const struct hll *hll, size_t index, uint8_t value)
{
	while (index < HLL_REGISTERS) {
		size_t bit = index * REGISTER_BITS;
		uint64_t group = u64_load(hll->registers + bit / 8) >> bit % 8;
		uint64_t differences =
		    (group ^ GROUP_ONES * value) & GROUP_MASK;

		if (differences != 0) {
			index += (size_t)__builtin_ctzll(differences) /
			    REGISTER_BITS;
			break;
		}
		index += GROUP_REGISTERS;
	}
	return index < HLL_REGISTERS ? index : HLL_REGISTERS;
}

/* False if that would be too long, or has no way to write a value. */
static bool
write_sparse(const struct hll *hll, struct buffer *out)
{
	size_t start = buffer_size(out) - HLL_HEAD_BYTES;
	size_t count;

	for (size_t i = 0; i < HLL_REGISTERS; i += count) {
		uint8_t value = get_register(hll, i);

		count = find_run_end(hll, i, value) - i;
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
	buffer_append(out, hll->registers, HLL_DENSE_BYTES);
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

/* Returns the sum of 2^-value over the registers that are not 0. */
static double
sum_by_histogram(const struct hll *hll, uint32_t *zero_count)
{
	const double all = HLL_REGISTERS;
	uint32_t counts[REGISTER_MASK + 1] = {0};
	double sum;

	for (size_t i = 0; i < HLL_REGISTERS; i++)
		counts[get_register(hll, i)]++;
	sum = all * tau((all - counts[REST_BITS + 1]) / all);
	for (int i = REST_BITS; i >= 1; i--)
		sum = (sum + counts[i]) * 0.5;
	*zero_count = counts[0];
	return sum;
}

/*
 * The weight of a register below 32 is 2^-value in fixed point. Zeroes are
 * counted in the bits above the greatest possible sum.
 */
#define FRACTION_BITS 31
#define ZERO_SHIFT 48
#define WEIGHT(v) \
	(UINT64_C(1) << ((v) == 0 ? ZERO_SHIFT : FRACTION_BITS - (v) % 32))
#define PAIR(i) (WEIGHT((i) / 64) + WEIGHT((i) % 64))
#define PAIRS_4(i) PAIR(i), PAIR(i + 1), PAIR(i + 2), PAIR(i + 3)
#define PAIRS_16(i) PAIRS_4(i), PAIRS_4(i + 4), PAIRS_4(i + 8), PAIRS_4(i + 12)
#define PAIRS_64(i) \
	PAIRS_16(i), PAIRS_16(i + 16), PAIRS_16(i + 32), PAIRS_16(i + 48)
#define PAIRS_256(i) \
	PAIRS_64(i), PAIRS_64(i + 64), PAIRS_64(i + 128), PAIRS_64(i + 192)
#define PAIRS_1024(i) \
	PAIRS_256(i), PAIRS_256(i + 256), PAIRS_256(i + 512), PAIRS_256(i + 768)

/*
 * Like sum_by_histogram(), but adds the weights of two registers at a time.
 * Neither function rounds while all registers are below 32, which holds for
 * most sets of under a billion elements.
 */
static double
sum_registers(const struct hll *hll, uint32_t *zero_count)
{
	static const uint64_t weights[] = {PAIRS_1024(0), PAIRS_1024(1024)};
	uint64_t sum = 0;

	for (size_t at = 0; at < HLL_DENSE_BYTES; at += GROUP_BYTES) {
		uint64_t group = load_group(hll, at);

		if ((group & GROUP_ONES * 32) != 0)
			return sum_by_histogram(hll, zero_count);
		sum += weights[group & 0xfff] + weights[group >> 12 & 0xfff] +
		    weights[group >> 24 & 0xfff] + weights[group >> 36];
	}
	*zero_count = (uint32_t)(sum >> ZERO_SHIFT);
	return ldexp((double)(sum % WEIGHT(0)), -FRACTION_BITS);
}

uint64_t
hll_count(const struct hll *hll)
{
	/* 1 / (2 ln 2) */
	const double alpha = 0.721347520444481703680;
	const double all = HLL_REGISTERS;
	uint32_t zero_count;
	double sum = sum_registers(hll, &zero_count);

	sum += all * sigma(zero_count / all);
	return (uint64_t)llround(alpha * all * all / sum);
}
