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

/* A new register splits a run of zeroes into at most five bytes, from two. */
#define SPARSE_GROWTH_BYTES_MAX 3u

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

/* Registers need not be padded, so the last one touches only its own byte. */
static uint8_t
get_register(const uint8_t *registers, size_t index)
{
	size_t bit = index * REGISTER_BITS;
	unsigned bits = registers[bit / 8] |
	    (unsigned)registers[(bit + REGISTER_BITS - 1) / 8] << 8;

	return bits >> bit % 8 & REGISTER_MASK;
}

static void
set_register(uint8_t *registers, size_t index, uint8_t value)
{
	size_t bit = index * REGISTER_BITS;
	unsigned flipped = (unsigned)(get_register(registers, index) ^ value)
	    << bit % 8;

	registers[bit / 8] ^= (uint8_t)flipped;
	registers[(bit + REGISTER_BITS - 1) / 8] ^= (uint8_t)(flipped >> 8);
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

/* Returns the register of an element, and the least value that it implies. */
static uint8_t
locate_element(struct slice element, size_t *index)
{
	uint64_t bits = hash(element);
	uint64_t rest = bits >> INDEX_BITS | UINT64_C(1) << REST_BITS;

	*index = bits % HLL_REGISTERS;
	return (uint8_t)(__builtin_ctzll(rest) + 1);
}

bool
hll_add(struct hll *hll, struct slice element)
{
	size_t index;
	uint8_t value = locate_element(element, &index);

	if (value <= get_register(hll->registers, index))
		return false;
	set_register(hll->registers, index, value);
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

/* Consecutive registers with the same value. */
struct run {
	uint8_t value;
	size_t count;
};

/* Decodes and consumes a run. Returns false at the end, or if it is cut off. */
static inline bool
decode_run(struct slice *bytes, struct run *out)
{
	uint8_t first;
	uint8_t second;

	if (!u8_take(bytes, &first))
		return false;
	if ((first & (VALUES | MANY_ZEROES)) != MANY_ZEROES) {
		bool has_value = (first & VALUES) != 0;

		out->value = has_value ? (uint8_t)((first >> 2 & 0x1f) + 1) : 0;
		out->count = (first & (has_value ? 3u : 0x3fu)) + 1;
		return true;
	}
	if (!u8_take(bytes, &second))
		return false;
	*out = (struct run){0, ((first & 0x3fu) << 8 | second) + 1};
	return true;
}

static bool
read_sparse(struct slice bytes, struct hll *out)
{
	size_t end = 0;
	struct run run;

	while (bytes.size > 0) {
		if (!decode_run(&bytes, &run) ||
		    run.count > HLL_REGISTERS - end)
			return false;
		for (size_t i = 0; run.value > 0 && i < run.count; i++)
			set_register(out->registers, end + i, run.value);
		end += run.count;
	}
	return end == HLL_REGISTERS;
}

static bool
has_header(struct slice value)
{
	return value.size >= HLL_HEAD_BYTES &&
	    memcmp(value.data, "HYLL", 4) == 0 &&
	    (value.data[FORM_AT] == SPARSE ||
		(value.data[FORM_AT] == DENSE && value.size == HLL_BYTES_MAX));
}

static struct slice
registers_of(struct slice value)
{
	return slice_of(
	    value.data + HLL_HEAD_BYTES, value.size - HLL_HEAD_BYTES);
}

enum hll_form
hll_open(struct slice value, struct hll *out)
{
	size_t copied;

	if (!has_header(value))
		return HLL_OTHER;
	out->is_dense = value.data[FORM_AT] == DENSE;
	copied = out->is_dense ? HLL_DENSE_BYTES : 0;
	memcpy(out->head, value.data + HLL_HEAD_BYTES - sizeof(out->head),
	    sizeof(out->head));
	memcpy(out->registers, registers_of(value).data, copied);
	memset(out->registers + copied, 0, sizeof(out->registers) - copied);
	return out->is_dense || read_sparse(registers_of(value), out)
	    ? HLL_VALID
	    : HLL_DAMAGED;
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
		uint8_t value = get_register(hll->registers, i);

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

/* Adding to a stored value */

/* One register of a sparse value, and its run with the two adjacent ones. */
struct neighborhood {
	struct run runs[3]; /* a missing one has no registers */
	size_t offset; /* of the register in the middle run */
	const uint8_t *start; /* of the encoded runs */
	const uint8_t *end;
};

/* Like Redis, checks only the runs up to the register. */
static bool
find_neighborhood(struct slice bytes, size_t index, struct neighborhood *out)
{
	const uint8_t *previous = bytes.data;
	const uint8_t *current = bytes.data;
	struct slice before;
	struct run run;

	for (;; previous = current, current = bytes.data) {
		if (!decode_run(&bytes, &run))
			return false;
		if (index < run.count)
			break;
		index -= run.count;
	}
	*out = (struct neighborhood){
	    .runs[1] = run, .offset = index, .start = previous};
	before = slice_of(previous, (size_t)(current - previous));
	(void)decode_run(&before, &out->runs[0]);
	if (bytes.size > 0 && !decode_run(&bytes, &out->runs[2]))
		return false;
	out->end = bytes.data;
	return true;
}

/* Appends the three runs, with a new value for the register. */
static void
write_neighborhood(
    const struct neighborhood *old, uint8_t value, struct buffer *out)
{
	const struct run middle = old->runs[1];
	const struct run runs[] = {old->runs[0], {middle.value, old->offset},
	    {value, 1}, {middle.value, middle.count - old->offset - 1},
	    old->runs[2]};
	struct run pending = {0};

	for (size_t i = 0; i < sizeof(runs) / sizeof(runs[0]); i++) {
		if (runs[i].count == 0)
			continue;
		if (pending.count > 0 && pending.value != runs[i].value) {
			write_run(out, pending.value, pending.count);
			pending.count = 0;
		}
		pending.value = runs[i].value;
		pending.count += runs[i].count;
	}
	write_run(out, pending.value, pending.count);
}

/* `value` is NULL for an absent key, which is created even without elements. */
static enum hll_form
add_unpacked(const struct slice *value, const struct slice *elements,
    size_t count, struct buffer *out)
{
	bool is_changed = value == NULL;
	struct hll hll = {0};
	enum hll_form form = value != NULL ? hll_open(*value, &hll) : HLL_VALID;

	for (size_t i = 0; form == HLL_VALID && i < count; i++)
		is_changed |= hll_add(&hll, elements[i]);
	if (is_changed)
		hll_write(&hll, out);
	return form;
}

static enum hll_form
add_sparse(struct slice value, struct slice element, struct buffer *out)
{
	struct neighborhood old;
	size_t index;
	uint8_t least = locate_element(element, &index);

	if (!find_neighborhood(registers_of(value), index, &old))
		return HLL_DAMAGED;
	if (least <= old.runs[1].value)
		return HLL_VALID;
	/* Runs with too many registers could not be joined. */
	if (least > SPARSE_VALUE_MAX ||
	    old.runs[0].count + old.runs[1].count + old.runs[2].count >
		HLL_REGISTERS ||
	    value.size + SPARSE_GROWTH_BYTES_MAX > SPARSE_BYTES_MAX)
		return add_unpacked(&value, &element, 1, out);
	(void)buffer_reserve(out, value.size + SPARSE_GROWTH_BYTES_MAX);
	buffer_append(out, value.data, (size_t)(old.start - value.data));
	write_neighborhood(&old, least, out);
	buffer_append(
	    out, old.end, (size_t)(value.data + value.size - old.end));
	return HLL_VALID;
}

/* Copies the value only when the first register changes. */
static void
add_dense(struct slice value, const struct slice *elements, size_t count,
    struct buffer *out)
{
	for (size_t i = 0; i < count; i++) {
		size_t index;
		uint8_t least = locate_element(elements[i], &index);

		if (least <= get_register(registers_of(value).data, index))
			continue;
		if (buffer_size(out) == 0)
			buffer_append_slice(out, value);
		value = buffer_slice(out);
		set_register(
		    out->data + out->start + HLL_HEAD_BYTES, index, least);
	}
}

enum hll_form
hll_value_add(const struct slice *value, const struct slice *elements,
    size_t count, struct buffer *out)
{
	enum hll_form form = HLL_VALID;

	if (value != NULL && !has_header(*value))
		return HLL_OTHER;
	if (value != NULL && value->data[FORM_AT] == DENSE)
		add_dense(*value, elements, count, out);
	else if (value != NULL && count == 1)
		form = add_sparse(*value, elements[0], out);
	else
		form = add_unpacked(value, elements, count, out);
	if (buffer_size(out) > 0)
		out->data[out->start + HLL_HEAD_BYTES - 1] |= IS_STALE;
	return form;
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
sum_histogram(const uint32_t counts[REGISTER_MASK + 1])
{
	const double all = HLL_REGISTERS;
	double sum = all * tau((all - counts[REST_BITS + 1]) / all);

	for (int i = REST_BITS; i >= 1; i--)
		sum = (sum + counts[i]) * 0.5;
	return sum;
}

static double
sum_by_histogram(const struct hll *hll, uint32_t *zero_count)
{
	uint32_t counts[REGISTER_MASK + 1] = {0};

	for (size_t i = 0; i < HLL_REGISTERS; i++)
		counts[get_register(hll->registers, i)]++;
	*zero_count = counts[0];
	return sum_histogram(counts);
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

static uint64_t
estimate(double sum, uint32_t zero_count)
{
	/* 1 / (2 ln 2) */
	const double alpha = 0.721347520444481703680;
	const double all = HLL_REGISTERS;

	sum += all * sigma(zero_count / all);
	return (uint64_t)llround(alpha * all * all / sum);
}

uint64_t
hll_count(const struct hll *hll)
{
	uint32_t zero_count;
	double sum = sum_registers(hll, &zero_count);

	return estimate(sum, zero_count);
}

static enum hll_form
count_sparse(struct slice bytes, uint64_t *out)
{
	uint32_t counts[REGISTER_MASK + 1] = {0};
	size_t end = 0;
	struct run run;

	for (; bytes.size > 0; end += run.count) {
		if (!decode_run(&bytes, &run))
			return HLL_DAMAGED;
		counts[run.value] += (uint32_t)run.count;
	}
	if (end != HLL_REGISTERS)
		return HLL_DAMAGED;
	*out = estimate(sum_histogram(counts), counts[0]);
	return HLL_VALID;
}

enum hll_form
hll_value_count(struct slice value, uint64_t *out)
{
	enum hll_form form;
	struct hll hll;

	if (has_header(value) && value.data[FORM_AT] == SPARSE)
		return count_sparse(registers_of(value), out);
	form = hll_open(value, &hll);
	if (form == HLL_VALID)
		*out = hll_count(&hll);
	return form;
}
