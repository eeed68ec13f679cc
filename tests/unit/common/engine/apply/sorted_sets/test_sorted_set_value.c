/*
 * Random commands on sorted sets, compared with a plain array. The contents are
 * checked through replies: the order by popping, and the scores, which a large
 * set finds through its hash, by incrementing them by zero.
 */
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define MEMBERS 1500u
#define LONG_BYTES 5000u

/* By the numbers of members, of which the greater come later. */
static struct {
	bool is_there;
	int score;
} model[MEMBERS];

static struct apply_fixture fixture;
static struct reply_command result;
static struct buffer list;
static struct rng rng;

/* Some are longer than a leaf of the tree is. */
static struct slice
member_of(uint32_t number)
{
	static uint8_t bytes[LONG_BYTES];

	memset(bytes, 'x', sizeof(bytes));
	for (unsigned i = 0; i < 4; i++)
		bytes[i] = (uint8_t)(number >> (24 - 8 * i));
	return slice_of(bytes, number % 100 == 0 ? LONG_BYTES : 4 + number % 9);
}

static void
begin(enum ordered_op op, uint32_t flags, int64_t first, int64_t second)
{
	buffer_clear(&list, SIZE_MAX);
	ordered_begin(&list,
	    &(struct ordered_change){.type = VALUE_SORTED_SET,
		.op = op,
		.flags = flags,
		.first = first,
		.second = second});
}

static void
add(struct slice member, int score)
{
	uint8_t bytes[SCORE_BYTES];

	score_store(bytes, score);
	ordered_add(
	    &list, VALUE_SORTED_SET, member, slice_of(bytes, sizeof(bytes)));
}

static void
run(void)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("z"),
	    .value = buffer_slice(&list),
	    .delta = ORDERED_RULES};

	CU_ASSERT_EQUAL_FATAL(
	    apply_fixture_one(&fixture, &command, &result), GROUP_APPLIED);
}

static void
put_some(uint32_t count)
{
	int64_t added = 0;

	begin(ORDERED_PUT, 0, 0, 0);
	for (; count > 0; count--) {
		uint32_t number = (uint32_t)rng_below(&rng, MEMBERS);
		int score = (int)rng_below(&rng, 40);

		add(member_of(number), score);
		added += !model[number].is_there;
		model[number].is_there = true;
		model[number].score = score;
	}
	run();
	CU_ASSERT_EQUAL(result.integer, added);
}

static void
remove_some(uint32_t count)
{
	int64_t removed = 0;

	begin(ORDERED_REMOVE, 0, 0, 0);
	for (; count > 0; count--) {
		uint32_t number = (uint32_t)rng_below(&rng, MEMBERS);

		add(member_of(number), 0);
		removed += model[number].is_there;
		model[number].is_there = false;
	}
	run();
	CU_ASSERT_EQUAL(result.integer, removed);
}

static void
cut_scores(void)
{
	int from = (int)rng_below(&rng, 40);
	int to = from + (int)rng_below(&rng, 3);
	int64_t removed = 0;

	begin(ORDERED_CUT, ZSET_BY_SCORE, 0, 0);
	add(SLICE_EMPTY, from);
	add(SLICE_EMPTY, to);
	run();
	for (uint32_t i = 0; i < MEMBERS; i++)
		if (model[i].is_there && model[i].score >= from &&
		    model[i].score <= to) {
			model[i].is_there = false;
			removed++;
		}
	CU_ASSERT_EQUAL(result.integer, removed);
}

/* The first or last of the model; false if it is empty. */
static bool
find_end(bool is_last, uint32_t *out)
{
	bool found = false;

	for (uint32_t i = 0; i < MEMBERS; i++)
		if (model[i].is_there &&
		    (!found ||
			(is_last ? model[i].score >= model[*out].score
				 : model[i].score < model[*out].score))) {
			*out = i;
			found = true;
		}
	return found;
}

static void
take_some(bool is_last)
{
	struct packed taken = {0};
	struct element element = {0};
	uint32_t number = 0;

	begin(ORDERED_TAKE, is_last ? TAKE_LAST : 0, 5, 0);
	run();
	(void)packed_open(result.old, &taken);
	for (unsigned i = 0; i < 5 && find_end(is_last, &number); i++) {
		CU_ASSERT_TRUE_FATAL(packed_next(&taken, &element));
		CU_ASSERT_TRUE(slice_equal(element.member, member_of(number)));
		CU_ASSERT_EQUAL(
		    (int)score_load(element.value), model[number].score);
		model[number].is_there = false;
	}
	CU_ASSERT_EQUAL(taken.count, 0);
}

static void
look_at_scores(void)
{
	for (unsigned i = 0; i < 20; i++) {
		uint32_t number = (uint32_t)rng_below(&rng, MEMBERS);

		begin(ORDERED_PUT, ZSET_ADD | ZSET_IF_PRESENT, 0, 0);
		add(member_of(number), 0);
		run();
		CU_ASSERT_EQUAL_FATAL(
		    result.old.size == SCORE_BYTES, model[number].is_there);
		if (model[number].is_there)
			CU_ASSERT_EQUAL(
			    (int)score_load(result.old), model[number].score);
	}
}

static void
a_set_is_what_a_plain_array_says(void)
{
	rng = (struct rng){.state = suite_seed()};
	memset(model, 0, sizeof(model));
	apply_fixture_init(&fixture, 7);
	for (unsigned i = 0; i < 3000; i++) {
		/* It grows for some time, and then comes down to nothing. */
		bool grows = i / 300 % 2 == 0;
		uint32_t some = (uint32_t)rng_below(&rng, 30) + 1;

		switch (rng_below(&rng, 8)) {
		case 0:
			take_some(rng_below(&rng, 2) == 0);
			break;
		case 1:
			cut_scores();
			break;
		case 2:
		case 3:
			remove_some(grows ? 2 : 5 * some);
			break;
		default:
			put_some(grows ? some : 1);
		}
		look_at_scores();
	}
	apply_fixture_deinit(&fixture);
	buffer_deinit(&list);
}

/* Changes the last byte of a member in its leaf, but not in its bucket. */
static void
damage_leaf_of(struct slice member)
{
	for (size_t i = 0; i < fixture.map.record_count; i++) {
		struct element found;
		struct packed leaf;
		struct entry entry;

		if (map_store_find(&fixture.map, map_store_key(&fixture.map, i),
			fixture.now_ms, &entry) &&
		    packed_open(entry.value, &leaf) &&
		    leaf.type == VALUE_SORTED_SET &&
		    packed_find(&leaf, member, &found))
			((uint8_t *)(uintptr_t)
				found.member.data)[member.size - 1]++;
	}
}

static void
a_member_that_its_leaf_lacks_is_refused(void)
{
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("z"),
	    .delta = ORDERED_RULES};
	struct reply_group group;

	apply_fixture_init(&fixture, 7);
	begin(ORDERED_PUT, 0, 0, 0);
	for (uint32_t number = 0; number < MEMBERS; number++)
		add(member_of(number), (int)number);
	run();
	damage_leaf_of(member_of(701));
	begin(ORDERED_PUT, 0, 0, 0);
	add(member_of(701), -1);
	command.value = buffer_slice(&list);
	apply_fixture_add_group(&fixture, &command);
	apply_fixture_send(&fixture);
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&fixture.cursor, &group));
	CU_ASSERT_EQUAL(group.result, GROUP_REFUSED);
	CU_ASSERT_EQUAL(group.reason, ELEMENTS_UNKNOWN_FORM);
	apply_fixture_deinit(&fixture);
	buffer_deinit(&list);
}

static unsigned report_count;

static void
count_report(void)
{
	report_count++;
}

/* Otherwise the watchdog ends a command on a few dozen huge members. */
static void
each_large_part_reports_progress(void)
{
	static const uint8_t member[100000];

	apply_fixture_init(&fixture, 1);
	for (size_t i = 0; i < 8; i++) {
		begin(ORDERED_PUT, 0, 0, 0);
		add(slice_of(member, sizeof(member) - i), (int)i);
		run();
	}
	fixture.map.store.report_progress = count_report;
	begin(ORDERED_CUT, 0, 0, 5);
	run();
	CU_ASSERT_TRUE(report_count >= 6);
	buffer_deinit(&list);
	apply_fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_large_part_reports_progress),
	    SUITE_CASE(a_set_is_what_a_plain_array_says),
	    SUITE_CASE(a_member_that_its_leaf_lacks_is_refused),
	};

	return suite_run(
	    "sorted_set_value", cases, SUITE_COUNT(cases), argc, argv);
}
