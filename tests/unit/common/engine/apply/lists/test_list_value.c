/* Random commands on lists, compared with a plain array. */
#include <stdlib.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/types/list_hints.h"
#include "common/engine/types/ordered_change.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define LENGTH_MAX 3000

/* Elements are numbers, of which there are few. */
struct model {
	uint32_t numbers[LENGTH_MAX + 200];
	uint32_t count;
};

static struct apply_fixture fixture;
static struct reply_command result;
static struct model model;
static struct buffer list;
static struct rng rng;

/* The state in which a reader has searched for elements. */
static struct {
	struct model model;
	struct large large;
	bool is_large;
} seen;

/* Some are long: then a leaf has just that. */
static struct slice
element_of(uint32_t number)
{
	static uint8_t bytes[4][1000];
	static unsigned next;
	uint8_t *out = bytes[next++ % 4];

	memset(out, 'x', sizeof(bytes[0]));
	u32_store(out, number);
	return slice_of(out, number % 50 == 0 ? 1000 : 4 + number % 13);
}

static void
begin(enum ordered_op op, uint32_t flags, int64_t first, int64_t second)
{
	buffer_clear(&list, SIZE_MAX);
	ordered_begin(&list,
	    &(struct ordered_change){.type = VALUE_LIST,
		.op = op,
		.flags = flags,
		.first = first,
		.second = second});
}

static void
add(uint32_t number)
{
	ordered_add(&list, VALUE_LIST, element_of(number), SLICE_EMPTY);
}

static enum group_result
run(void)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("l"),
	    .value = buffer_slice(&list),
	    .delta = ORDERED_RULES};

	return apply_fixture_one(&fixture, &command, &result);
}

static void
cut(uint32_t from, uint32_t removed)
{
	memmove(&model.numbers[from], &model.numbers[from + removed],
	    (model.count - from - removed) * sizeof(uint32_t));
	model.count -= removed;
}

static void
put_in(uint32_t at, uint32_t number)
{
	memmove(&model.numbers[at + 1], &model.numbers[at],
	    (model.count - at) * sizeof(uint32_t));
	model.numbers[at] = number;
	model.count++;
}

static void
push(bool is_right)
{
	uint32_t count =
	    1 + (uint32_t)rng_below(&rng, rng_below(&rng, 8) == 0 ? 150 : 3);

	begin(ORDERED_PUT, is_right ? LIST_RIGHT : 0, 0, 0);
	for (uint32_t i = 0; i < count; i++) {
		uint32_t number = (uint32_t)rng_below(&rng, 200);

		add(number);
		put_in(is_right ? model.count : 0, number);
	}
	CU_ASSERT_EQUAL_FATAL(run(), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(result.integer, model.count);
}

static void
pop(bool is_right)
{
	uint32_t count =
	    (uint32_t)rng_below(&rng, rng_below(&rng, 8) == 0 ? 150 : 3);
	uint32_t taken = count < model.count ? count : model.count;
	struct packed packed = {0};
	struct element element;

	begin(ORDERED_TAKE, is_right ? TAKE_LAST : 0, count, 0);
	CU_ASSERT_EQUAL_FATAL(run(), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(result.integer, model.count);
	CU_ASSERT_EQUAL_FATAL(packed_open(result.old, &packed), taken > 0);
	CU_ASSERT_EQUAL_FATAL(packed.count, taken);
	for (uint32_t i = 0; packed_next(&packed, &element); i++)
		CU_ASSERT_TRUE_FATAL(slice_equal(element.member,
		    element_of(
			model.numbers[is_right ? model.count - 1 - i : i])));
	cut(is_right ? model.count - taken : 0, taken);
}

static void
look(void)
{
	struct entry entry;

	seen.model = model;
	seen.is_large = apply_fixture_find(&fixture, "l", &entry) &&
	    large_open(entry.value, &seen.large);
}

/*
 * Adds what was found in the state that was seen, or now and then nonsense,
 * which must make no difference.
 */
static void
add_hints(uint32_t number, int64_t count)
{
	struct list_hints hints = {
	    seen.large.version, seen.large.past, SLICE_EMPTY};
	uint64_t left = count == 0 ? UINT64_MAX : (uint64_t)llabs(count);
	struct buffer ranks = {0};
	struct buffer bytes = {0};

	for (uint32_t i = 0; i < seen.model.count && left > 0; i++) {
		uint32_t at = count < 0 ? seen.model.count - 1 - i : i;

		if (seen.model.numbers[at] == number) {
			varint_append(&ranks, at);
			left--;
		}
	}
	if (rng_below(&rng, 10) == 0)
		for (int i = 0; i < 5; i++)
			varint_append(&ranks, rng_below(&rng, LENGTH_MAX));
	hints.ranks = buffer_slice(&ranks);
	list_hints_append(&bytes, &hints);
	ordered_add(&list, VALUE_LIST, buffer_slice(&bytes), SLICE_EMPTY);
	buffer_deinit(&ranks);
	buffer_deinit(&bytes);
}

static void
remove_equal(void)
{
	uint32_t number = (uint32_t)rng_below(&rng, 200);
	int64_t count = (int64_t)rng_below(&rng, 7) - 3;
	uint64_t left = count == 0 ? UINT64_MAX : (uint64_t)llabs(count);
	uint32_t before = model.count;

	begin(ORDERED_REMOVE, 0, count, 0);
	add(number);
	if (seen.is_large)
		add_hints(number, count);
	CU_ASSERT_EQUAL_FATAL(run(), GROUP_APPLIED);
	for (uint32_t i = 0; i < model.count && left > 0;) {
		uint32_t at = count < 0 ? model.count - 1 - i : i;

		if (model.numbers[at] != number) {
			i++;
			continue;
		}
		cut(at, 1);
		left--;
	}
	CU_ASSERT_EQUAL_FATAL(result.integer, before - model.count);
}

static void
insert(void)
{
	uint32_t number = (uint32_t)rng_below(&rng, 200);
	uint32_t at = 0;
	bool is_behind = rng_below(&rng, 2) == 0;

	begin(ORDERED_INSERT, is_behind ? LIST_RIGHT : 0, 0, 0);
	add(number);
	add(777);
	if (seen.is_large)
		add_hints(number, 1);
	CU_ASSERT_EQUAL_FATAL(run(), GROUP_APPLIED);
	while (at < model.count && model.numbers[at] != number)
		at++;
	if (at < model.count) {
		put_in(at + is_behind, 777);
		CU_ASSERT_EQUAL_FATAL(result.integer, model.count);
	} else {
		CU_ASSERT_EQUAL_FATAL(
		    result.integer, model.count == 0 ? 0 : -1);
	}
}

static void
set(void)
{
	int64_t index = (int64_t)rng_below(&rng, 2 * model.count + 2) -
	    (int64_t)model.count;
	enum group_result outcome;

	begin(ORDERED_SET, 0, index, 0);
	add(778);
	outcome = run();
	index += index < 0 ? model.count : 0;
	if (index < 0 || index >= model.count) {
		CU_ASSERT_EQUAL_FATAL(outcome, GROUP_REFUSED);
		return;
	}
	CU_ASSERT_EQUAL_FATAL(outcome, GROUP_APPLIED);
	model.numbers[index] = 778;
}

static void
trim(void)
{
	uint32_t first = (uint32_t)rng_below(&rng, model.count / 8 + 1);
	uint32_t last = model.count - (uint32_t)rng_below(&rng, first + 1);

	begin(ORDERED_CUT, 0, first, (int64_t)last - 1);
	CU_ASSERT_EQUAL_FATAL(run(), GROUP_APPLIED);
	if (last <= first) {
		model.count = 0;
		return;
	}
	cut(last, model.count - last);
	cut(0, first);
}

/* An element goes round, and the list keeps its deadline all the same. */
static void
rotate(void)
{
	uint32_t number;

	begin(ORDERED_TAKE, TAKE_LAST | TAKE_SOME | TAKE_TO_LEFT, 1, 0);
	if (model.count == 0) {
		CU_ASSERT_EQUAL_FATAL(run(), GROUP_REFUSED);
		return;
	}
	CU_ASSERT_EQUAL_FATAL(run(), GROUP_APPLIED);
	number = model.numbers[model.count - 1];
	cut(model.count - 1, 1);
	put_in(0, number);
}

static void
change(void)
{
	uint64_t kind = rng_below(&rng, 16);
	bool is_right = rng_below(&rng, 2) == 0;

	if (model.count > LENGTH_MAX)
		trim();
	else if (kind < 5)
		push(is_right);
	else if (kind < 9)
		pop(is_right);
	else if (kind < 12)
		remove_equal();
	else if (kind == 12)
		insert();
	else if (kind == 13)
		set();
	else if (kind == 14)
		rotate();
	else if (rng_below(&rng, 20) == 0)
		trim();
	if (rng_below(&rng, 6) == 0)
		look();
}

/* All that is there is popped, one by one, as the array has it. */
static void
empty(void)
{
	struct entry entry;

	while (model.count > 0)
		pop(false);
	CU_ASSERT_FALSE(apply_fixture_find(&fixture, "l", &entry));
}

/* Bytes of all that the store has, beside lists too. */
static size_t
store_size(void)
{
	struct buffer dump = {0};
	size_t size;

	map_store_dump(&fixture.map, fixture.now_ms, &dump);
	size = buffer_size(&dump);
	buffer_deinit(&dump);
	return size;
}

static void
a_list_is_as_an_array(void)
{
	size_t size;

	rng = rng_seeded(suite_seed());
	for (int round = 0; round < 20; round++) {
		apply_fixture_init(&fixture, 7);
		memset(&seen, 0, sizeof(seen));
		push(true);
		empty();
		size = store_size();
		for (int i = 0; i < 2000; i++)
			change();
		empty();
		/* Large or not: nothing is left for others to remove. */
		CU_ASSERT_EQUAL(store_size(), size);
		apply_fixture_deinit(&fixture);
	}
	buffer_deinit(&list);
}

/* From one list to another in one group, or not at all. */
static void
an_element_moves_from_list_to_list(void)
{
	struct buffer take = {0};
	struct buffer put = {0};
	struct command commands[2] = {{.op = COMMAND_ELEMENTS,
					  .key = slice_of_string("l"),
					  .delta = ORDERED_RULES},
	    {.op = COMMAND_ELEMENTS,
		.key = slice_of_string("m"),
		.delta = ORDERED_RULES}};
	struct entry entry;
	struct packed packed;

	apply_fixture_init(&fixture, 7);
	begin(ORDERED_PUT, LIST_RIGHT, 0, 0);
	add(1);
	add(2);
	CU_ASSERT_EQUAL(run(), GROUP_APPLIED);
	ordered_begin(&take,
	    &(struct ordered_change){.type = VALUE_LIST,
		.op = ORDERED_TAKE,
		.flags = TAKE_SOME,
		.first = 1});
	ordered_begin(&put,
	    &(struct ordered_change){
		.type = VALUE_LIST, .op = ORDERED_PUT, .flags = LIST_TAKEN});
	commands[0].value = buffer_slice(&take);
	commands[1].value = buffer_slice(&put);
	for (int i = 0; i < 3; i++) {
		apply_fixture_add(&fixture, &commands[0]);
		apply_fixture_add(&fixture, &commands[1]);
		apply_fixture_end_group(&fixture);
		apply_fixture_send(&fixture);
		CU_ASSERT_EQUAL(apply_fixture_next(&fixture, &result),
		    i < 2 ? GROUP_APPLIED : GROUP_REFUSED);
	}
	/* Nothing was taken, or not from a list. */
	CU_ASSERT_EQUAL(
	    apply_fixture_one(&fixture, &commands[1], &result), GROUP_REFUSED);
	CU_ASSERT_FALSE(apply_fixture_find(&fixture, "l", &entry));
	CU_ASSERT_TRUE_FATAL(apply_fixture_find(&fixture, "m", &entry));
	CU_ASSERT_TRUE(packed_open(entry.value, &packed));
	CU_ASSERT_EQUAL(packed.count, 2);
	buffer_deinit(&take);
	buffer_deinit(&put);
	buffer_deinit(&list);
	apply_fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_list_is_as_an_array),
	    SUITE_CASE(an_element_moves_from_list_to_list),
	};

	return suite_run("list_value", cases, SUITE_COUNT(cases), argc, argv);
}
