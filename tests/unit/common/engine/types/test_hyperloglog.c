/* Counts are close to the truth, and values equal those of Redis. */
#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/engine/types/hyperloglog.h"
#include "tests/support/suite.h"

/* The value in Redis 7.0.15 after PFADD h. */
static const uint8_t empty[] = {
    'H', 'Y', 'L', 'L', 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x80, 0x7f, 0xff};

static struct hll hll;

static void
add_number(struct hll *to, uint64_t number)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%llu", (unsigned long long)number);
	(void)hll_add(to, slice_of_string(text));
}

/* Writes it and reads it again: it is the same. */
static size_t
pass(void)
{
	struct buffer value = {0};
	struct hll copy;
	size_t size;

	hll_write(&hll, &value);
	size = buffer_size(&value);
	CU_ASSERT_EQUAL(hll_open(buffer_slice(&value), &copy), HLL_VALID);
	CU_ASSERT_EQUAL(
	    memcmp(copy.registers, hll.registers, sizeof(hll.registers)), 0);
	CU_ASSERT_EQUAL(copy.is_dense, size == HLL_BYTES_MAX);
	hll = copy;
	buffer_deinit(&value);
	return size;
}

static void
an_empty_one_has_the_bytes_of_redis(void)
{
	struct buffer value = {0};

	hll = (struct hll){0};
	hll_write(&hll, &value);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&value), slice_of(empty, sizeof(empty))));
	CU_ASSERT_EQUAL(hll_count(&hll), 0);
	buffer_deinit(&value);
}

static void
a_count_is_near(void)
{
	uint64_t start = rng_seeded(suite_seed()).state >> 8;
	uint64_t count = 0;
	bool was_dense = false;

	hll = (struct hll){0};
	for (uint64_t wanted = 1; wanted <= 1000000; wanted *= 10) {
		double error;

		for (; count < wanted; count++)
			add_number(&hll, start + count);
		error = (double)hll_count(&hll) / (double)wanted - 1;
		/* 0.81 % is the standard error. */
		CU_ASSERT_TRUE(error > -0.05 && error < 0.05);
		CU_ASSERT_TRUE(pass() <= HLL_BYTES_MAX);
		CU_ASSERT_TRUE(hll.is_dense || !was_dense);
		was_dense = hll.is_dense;
	}
	CU_ASSERT_TRUE(was_dense);
}

static void
together_they_have_what_each_had(void)
{
	static struct hll parts[2];
	static struct hll all;

	parts[0] = parts[1] = all = (struct hll){0};
	for (unsigned i = 0; i < 3000; i++) {
		add_number(&parts[i % 2], i);
		add_number(&parts[0], i / 2);
		add_number(&all, i);
	}
	hll_merge(&parts[0], &parts[1]);
	CU_ASSERT_EQUAL(
	    memcmp(parts[0].registers, all.registers, sizeof(all.registers)),
	    0);
}

/* Opens a dense value with these registers, which are packed bit by bit. */
static void
open_registers(const uint8_t registers[HLL_REGISTERS], struct hll *out)
{
	uint8_t value[HLL_BYTES_MAX] = {'H', 'Y', 'L', 'L'};

	for (size_t bit = 0; bit < HLL_REGISTERS * 6; bit++)
		value[HLL_HEAD_BYTES + bit / 8] |=
		    (uint8_t)((registers[bit / 6] >> bit % 6 & 1) << bit % 8);
	CU_ASSERT_EQUAL(
	    hll_open(slice_of(value, sizeof(value)), out), HLL_VALID);
}

static void
a_merge_keeps_the_greater_of_any_two_registers(void)
{
	static uint8_t registers[3][HLL_REGISTERS];
	static struct hll opened[3];
	struct rng rng = rng_seeded(suite_seed());

	for (size_t i = 0; i < HLL_REGISTERS; i++) {
		uint8_t left = (uint8_t)rng_below(&rng, 64);
		uint8_t right = (uint8_t)rng_below(&rng, 64);

		registers[0][i] = left;
		registers[1][i] = right;
		registers[2][i] = left > right ? left : right;
	}
	for (size_t i = 0; i < 3; i++)
		open_registers(registers[i], &opened[i]);
	hll_merge(&opened[0], &opened[1]);
	CU_ASSERT_EQUAL(memcmp(opened[0].registers, opened[2].registers,
			    sizeof(hll.registers)),
	    0);
}

static void
counts_agree_on_both_sides_of_register_value_32(void)
{
	static uint8_t registers[HLL_REGISTERS];
	struct rng rng = rng_seeded(suite_seed());
	uint64_t below;

	for (size_t i = 0; i < HLL_REGISTERS; i++)
		registers[i] = (uint8_t)rng_below(&rng, 32);
	registers[7] = 31;
	open_registers(registers, &hll);
	below = hll_count(&hll);
	registers[7] = 32;
	open_registers(registers, &hll);
	CU_ASSERT_TRUE(hll_count(&hll) - below <= 1);
	/* Equal registers count as 2^value * HLL_REGISTERS / (2 ln 2). */
	memset(registers, 31, sizeof(registers));
	open_registers(registers, &hll);
	below = hll_count(&hll);
	CU_ASSERT_EQUAL(below / 1000000, 25380159);
	memset(registers, 32, sizeof(registers));
	open_registers(registers, &hll);
	CU_ASSERT_TRUE(hll_count(&hll) - (2 * below - 1) <= 2);
}

static void
runs_of_any_length_survive_the_sparse_encoding(void)
{
	static uint8_t registers[HLL_REGISTERS];
	struct rng rng = rng_seeded(suite_seed());

	for (unsigned round = 0; round < 50; round++) {
		for (size_t i = 0; i < HLL_REGISTERS;) {
			bool is_zero = rng_below(&rng, 2) == 0;
			uint64_t value = is_zero ? 0 : 1 + rng_below(&rng, 32);
			size_t end =
			    i + 1 + rng_below(&rng, is_zero ? 300 : 20);

			for (; i < end && i < HLL_REGISTERS; i++)
				registers[i] = (uint8_t)value;
		}
		open_registers(registers, &hll);
		hll.is_dense = false;
		CU_ASSERT_TRUE(pass() < HLL_BYTES_MAX);
	}
}

/* Compares a stored value with `hll`, which has had the same elements. */
static void
check_value(struct slice value)
{
	static struct hll opened;
	uint64_t count;

	CU_ASSERT_EQUAL_FATAL(hll_open(value, &opened), HLL_VALID);
	CU_ASSERT_EQUAL_FATAL(
	    memcmp(opened.registers, hll.registers, sizeof(hll.registers)), 0);
	CU_ASSERT_EQUAL_FATAL(hll_value_count(value, &count), HLL_VALID);
	CU_ASSERT_EQUAL_FATAL(count, hll_count(&hll));
	CU_ASSERT_FATAL(opened.is_dense || value.size <= 3000);
}

static void
adding_in_place_equals_adding_unpacked(void)
{
	struct rng rng = rng_seeded(suite_seed());
	uint64_t base = rng_below(&rng, UINT32_MAX);
	struct buffer value = {0};

	hll = (struct hll){0};
	hll_write(&hll, &value);
	for (unsigned i = 0; i < 6000; i++) {
		const struct slice old = buffer_slice(&value);
		const uint64_t numbers[] = {
		    base + rng_below(&rng, 8000), base + rng_below(&rng, 8000)};
		const struct slice elements[] = {
		    slice_of(&numbers[0], 8), slice_of(&numbers[1], 8)};
		size_t count = rng_below(&rng, 10) == 0 ? 2 : 1;
		struct buffer changed = {0};
		bool is_changed = false;

		for (size_t j = 0; j < count; j++)
			is_changed |= hll_add(&hll, elements[j]);
		CU_ASSERT_EQUAL_FATAL(
		    hll_value_add(&old, elements, count, &changed), HLL_VALID);
		CU_ASSERT_EQUAL_FATAL(buffer_size(&changed) > 0, is_changed);
		if (!is_changed)
			continue;
		buffer_deinit(&value);
		value = changed;
		check_value(buffer_slice(&value));
	}
	CU_ASSERT_EQUAL(buffer_size(&value), HLL_BYTES_MAX);
	buffer_deinit(&value);
}

static void
random_runs_are_read_within_their_bounds(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (uint64_t round = 0; round < 5000; round++) {
		const struct slice element = slice_of(&round, sizeof(round));
		size_t size = HLL_HEAD_BYTES + rng_below(&rng, 12);
		uint8_t *bytes = mem_new(size);
		const struct slice value = slice_of(bytes, size);
		struct buffer changed = {0};
		enum hll_form form;
		uint64_t count;

		memcpy(bytes, empty, HLL_HEAD_BYTES);
		for (size_t i = HLL_HEAD_BYTES; i < size; i++)
			bytes[i] = (uint8_t)rng_below(&rng, 256);
		form = hll_open(value, &hll);
		CU_ASSERT_EQUAL(hll_value_count(value, &count), form);
		if (hll_value_add(&value, &element, 1, &changed) != HLL_VALID)
			CU_ASSERT_EQUAL(buffer_size(&changed), 0);
		/* An addition neither hides damage, nor causes it. */
		if (buffer_size(&changed) > 0)
			CU_ASSERT_EQUAL(
			    hll_open(buffer_slice(&changed), &hll), form);
		buffer_deinit(&changed);
		mem_free(bytes);
	}
}

static void
other_strings_are_told(void)
{
	uint8_t value[sizeof(empty)];

	memcpy(value, empty, sizeof(empty));
	CU_ASSERT_EQUAL(hll_open(slice_of(value, 15), &hll), HLL_OTHER);
	CU_ASSERT_EQUAL(hll_open(slice_of(value, 17), &hll), HLL_DAMAGED);
	CU_ASSERT_EQUAL(hll_open(slice_of(value, 16), &hll), HLL_DAMAGED);
	value[17] = 0xfe;
	CU_ASSERT_EQUAL(hll_open(slice_of(value, 18), &hll), HLL_DAMAGED);
	value[4] = 0;
	CU_ASSERT_EQUAL(hll_open(slice_of(value, 18), &hll), HLL_OTHER);
	value[4] = 2;
	CU_ASSERT_EQUAL(hll_open(slice_of(value, 18), &hll), HLL_OTHER);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(an_empty_one_has_the_bytes_of_redis),
	    SUITE_CASE(a_count_is_near),
	    SUITE_CASE(together_they_have_what_each_had),
	    SUITE_CASE(a_merge_keeps_the_greater_of_any_two_registers),
	    SUITE_CASE(counts_agree_on_both_sides_of_register_value_32),
	    SUITE_CASE(runs_of_any_length_survive_the_sparse_encoding),
	    SUITE_CASE(adding_in_place_equals_adding_unpacked),
	    SUITE_CASE(random_runs_are_read_within_their_bounds),
	    SUITE_CASE(other_strings_are_told),
	};

	return suite_run("hyperloglog", cases, SUITE_COUNT(cases), argc, argv);
}
