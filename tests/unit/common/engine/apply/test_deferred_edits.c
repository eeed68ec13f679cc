/*
 * Two stores get the same batches. One defers the tree edits of runs of puts,
 * and the other lacks that feature. Clients must not see a difference.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/tree.h"
#include "common/engine/apply/apply_store.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define MEMBERS 1200u
#define LONG_BYTES 3000u
#define COPIES 64u

enum {
	DEFERRING,
	PLAIN,
	STORES
};

static struct apply_fixture fixtures[STORES];
static struct apply_store map_methods;
/* The sequences of all versions of the keys, as a change feed gets them. */
static struct buffer events[STORES];
static struct buffer list;
static struct rng rng;
static size_t member_bytes; /* 0: mixed sizes */

static void
on_pass(void *context, const struct entry *entry)
{
	if (entry->key.size == 1)
		u64_append(
		    &events[context == &fixtures[PLAIN].map], entry->sequence);
}

static void
on_put(void *context, const struct entry *entry, uint64_t hash)
{
	on_pass(context, entry);
	map_methods.put(context, entry, hash);
}

static void
set_up(size_t bytes)
{
	const struct command rules[STORES] = {
	    command_enable_apply_v3(), command_enable_apply_v2()};
	struct reply_command reply;

	rng = rng_seeded(suite_seed());
	member_bytes = bytes;
	for (size_t i = 0; i < STORES; i++) {
		apply_fixture_init(&fixtures[i], 1);
		CU_ASSERT_EQUAL(
		    apply_fixture_one(&fixtures[i], &rules[i], &reply),
		    GROUP_APPLIED);
		map_methods = fixtures[i].map.store;
		fixtures[i].map.store.put = on_put;
		fixtures[i].map.store.pass = on_pass;
	}
}

static void
tear_down(void)
{
	for (size_t i = 0; i < STORES; i++) {
		apply_fixture_deinit(&fixtures[i]);
		buffer_deinit(&events[i]);
	}
	buffer_deinit(&list);
}

static void
begin(enum ordered_op op, uint32_t flags, int64_t first)
{
	buffer_clear(&list, SIZE_MAX);
	ordered_begin(&list,
	    &(struct ordered_change){.type = VALUE_SORTED_SET,
		.op = op,
		.flags = flags,
		.first = first});
}

static void
add_member(uint32_t number, double score)
{
	uint8_t member[LONG_BYTES] = {0};
	uint8_t bytes[SCORE_BYTES];
	size_t size = number % 100 == 0 ? LONG_BYTES : 4 + number % 9;

	u32_store(member, number);
	score_store(bytes, score);
	ordered_add(&list, VALUE_SORTED_SET,
	    slice_of(member, member_bytes > 0 ? member_bytes : size),
	    slice_of(bytes, sizeof(bytes)));
}

static void
add_group_to(struct apply_fixture *fixture, const char *key)
{
	apply_fixture_add_group(fixture,
	    &(struct command){.op = COMMAND_ELEMENTS,
		.key = slice_of_string(key),
		.value = buffer_slice(&list),
		.delta = ORDERED_RULES});
}

static void
add_group(const char *key)
{
	for (size_t i = 0; i < STORES; i++)
		add_group_to(&fixtures[i], key);
}

static void
add_put(uint32_t flags, uint32_t number, double score)
{
	begin(ORDERED_PUT, flags, 0);
	add_member(number, score);
	add_group("z");
}

static void
send_and_compare(void)
{
	for (size_t i = 0; i < STORES; i++)
		apply_fixture_send(&fixtures[i]);
	CU_ASSERT_TRUE_FATAL(slice_equal(
	    fixtures[DEFERRING].reply.bytes, fixtures[PLAIN].reply.bytes));
	CU_ASSERT_TRUE_FATAL(slice_equal(
	    buffer_slice(&events[DEFERRING]), buffer_slice(&events[PLAIN])));
}

/* Pops read the tree, and the metadata must count what they have found. */
static void
compare_by_draining(const char *key)
{
	struct large large[STORES];
	struct entry entry;

	while (apply_fixture_find(&fixtures[PLAIN], key, &entry)) {
		bool is_large = large_open(entry.value, &large[PLAIN]);

		CU_ASSERT_TRUE_FATAL(
		    apply_fixture_find(&fixtures[DEFERRING], key, &entry));
		if (is_large && large_open(entry.value, &large[DEFERRING])) {
			CU_ASSERT_EQUAL(
			    large[DEFERRING].count, large[PLAIN].count);
			CU_ASSERT_EQUAL(
			    large[DEFERRING].bytes, large[PLAIN].bytes);
		}
		begin(ORDERED_TAKE, 0, 100);
		add_group(key);
		send_and_compare();
	}
	CU_ASSERT_FALSE(apply_fixture_find(&fixtures[DEFERRING], key, &entry));
}

static void
add_random_put(const char *key, uint32_t member_count)
{
	static const uint32_t flags[] = {0, 0, ZSET_IF_ABSENT, ZSET_IF_PRESENT,
	    ZSET_IF_GREATER, ZSET_IF_LESS | ZSET_COUNT_CHANGED, ZSET_ADD};
	uint32_t chosen = flags[rng_below(&rng, SUITE_COUNT(flags))];
	uint64_t count = chosen == ZSET_ADD ? 1 : 1 + rng_below(&rng, 3);

	begin(ORDERED_PUT, chosen, 0);
	while (count-- > 0)
		add_member((uint32_t)rng_below(&rng, member_count),
		    (double)rng_below(&rng, 20) - 5);
	add_group(key);
}

/* Adds a run, a transaction that looks like one, or what ends a run. */
static void
add_random_groups(void)
{
	const char *key = rng_below(&rng, 4) == 0 ? "y" : "z";
	uint32_t member_count = rng_below(&rng, 2) == 0 ? 10 : MEMBERS;
	uint64_t count = 1 + rng_below(&rng, 80);
	uint64_t kind = rng_below(&rng, 8);
	struct batch_mark marks[STORES];

	if (kind < 2) {
		begin(ORDERED_TAKE, kind == 0 ? TAKE_LAST : 0, (int64_t)count);
		add_group(key);
		return;
	}
	for (size_t i = 0; i < STORES; i++)
		marks[i] = batch_builder_mark(&fixtures[i].builder);
	while (count-- > 0)
		add_random_put(key, member_count);
	for (size_t i = 0; i < STORES && kind == 2; i++)
		CU_ASSERT_TRUE(
		    batch_builder_join(&fixtures[i].builder, &marks[i]));
}

static void
random_runs_give_the_same_replies_events_and_members(void)
{
	set_up(0);
	for (unsigned batch = 0; batch < 100; batch++) {
		for (unsigned i = 0; i < 5; i++)
			add_random_groups();
		send_and_compare();
	}
	compare_by_draining("y");
	compare_by_draining("z");
	tear_down();
}

static void
fill(void)
{
	begin(ORDERED_PUT, 0, 0);
	for (uint32_t i = 0; i < MEMBERS; i++)
		add_member(i, i);
	add_group("z");
	send_and_compare();
}

static void
a_member_that_keeps_moving_touches_few_leaves(void)
{
	set_up(8);
	fill();
	for (size_t i = 0; i < STORES; i++)
		fixtures[i].map.get_count = 0;
	for (uint32_t score = 0; score < MEMBERS; score += 10)
		add_put(0, 1, score);
	send_and_compare();
	CU_ASSERT_TRUE(fixtures[DEFERRING].map.get_count <
	    fixtures[PLAIN].map.get_count / 3);
	compare_by_draining("z");
	tear_down();
}

static void
a_run_longer_than_its_list_is_applied_in_parts(void)
{
	set_up(8);
	for (unsigned i = 0; i < 15000; i++)
		add_put(0, (uint32_t)rng_below(&rng, MEMBERS),
		    (double)rng_below(&rng, 1000));
	send_and_compare();
	compare_by_draining("z");
	tear_down();
}

static size_t
count_results(enum group_result wanted)
{
	const struct reply *reply = &fixtures[DEFERRING].reply;
	struct reply_cursor cursor = reply_cursor_at_start(reply);
	struct reply_group group;
	size_t count = 0;

	while (reply_cursor_next_group(&cursor, &group))
		count += group.result == wanted;
	return count;
}

static void
a_refused_command_leaves_the_others_applied(void)
{
	set_up(8);
	fill();
	for (uint32_t i = 0; i < 40; i++)
		add_put(0, i, INFINITY);
	add_put(ZSET_ADD, 20, -INFINITY);
	for (uint32_t i = 0; i < 40; i++)
		add_put(0, MEMBERS + i, i);
	send_and_compare();
	CU_ASSERT_EQUAL(count_results(GROUP_REFUSED), 1);
	CU_ASSERT_EQUAL(count_results(GROUP_APPLIED), 80);
	compare_by_draining("z");
	tear_down();
}

/* Overwrites a leaf in the middle of the tree, in both stores. */
static void
damage_a_leaf(void)
{
	struct entry entry;
	struct large large;

	for (size_t i = 0; i < STORES; i++) {
		struct map_store *map = &fixtures[i].map;
		size_t damaged = 0;

		CU_ASSERT_TRUE_FATAL(
		    apply_fixture_find(&fixtures[i], "z", &entry) &&
		    large_open(entry.value, &large));
		for (size_t k = 0; k < map->record_count; k++) {
			struct large_key leaf =
			    large_bucket_key(large.version, 2 * 20 + 1);
			struct slice key = map_store_key(map, k);

			if (key.size < leaf.size ||
			    memcmp(key.data + key.size - leaf.size, leaf.bytes,
				leaf.size) != 0 ||
			    !map_store_find(map, key, 0, &entry))
				continue;
			memset((void *)(uintptr_t)entry.value.data, 0xff,
			    entry.value.size);
			damaged++;
		}
		CU_ASSERT_EQUAL_FATAL(damaged, 1);
	}
}

static void
only_the_commands_that_meet_a_damaged_leaf_fail(void)
{
	set_up(8);
	fill();
	damage_a_leaf();
	for (uint32_t i = 0; i < MEMBERS; i += 7)
		add_put(0, MEMBERS + i, i);
	send_and_compare();
	CU_ASSERT_TRUE(count_results(GROUP_REFUSED) > 0);
	CU_ASSERT_TRUE(count_results(GROUP_APPLIED) > MEMBERS / 8);
	tear_down();
}

/* Uses up the limit on a batch's copies, except for `left_bytes`. */
static void
add_copies(struct apply_fixture *fixture, size_t left_bytes)
{
	static const uint8_t zeroes[BATCH_EXPANSION_BYTES_MAX / COPIES];
	const struct command put = {.op = COMMAND_PUT,
	    .key = slice_of_string("string"),
	    .value = slice_of(zeroes, sizeof(zeroes) - left_bytes / COPIES)};
	const struct command copy = {.op = COMMAND_COPY,
	    .key = slice_of_string("copy"),
	    .value = put.key};

	apply_fixture_add_group(fixture, &put);
	for (unsigned i = 0; i < COPIES; i++)
		apply_fixture_add_group(fixture, &copy);
}

/*
 * The deferring store may get further before the limit. So the other one has no
 * limit, and gets the puts that were answered. Returns their number.
 */
static uint32_t
put_near_limit(size_t left_bytes, uint32_t count)
{
	uint32_t answered = count;

	for (size_t i = 0; i < STORES; i++) {
		add_copies(&fixtures[i],
		    i == DEFERRING ? left_bytes : BATCH_EXPANSION_BYTES_MAX);
		for (uint32_t k = 0; k < count; k++) {
			begin(
			    ORDERED_PUT, k < answered ? 0 : ZSET_IF_PRESENT, 0);
			add_member((uint32_t)left_bytes + k, k * 30);
			add_group_to(&fixtures[i], "z");
		}
		apply_fixture_send(&fixtures[i]);
		answered = (uint32_t)count_results(GROUP_APPLIED) - COPIES - 1;
	}
	return answered;
}

static void
at_the_limit_of_a_batch_the_answered_commands_are_applied(void)
{
	const uint32_t count = 40;
	uint32_t answered = 0;
	size_t cut_count = 0;

	set_up(8);
	fill();
	/* The limit falls among the commands, then among their edits. */
	for (size_t left = 8u << 10; answered < count; left += 6u << 10) {
		uint32_t before = answered;

		answered = put_near_limit(left, count);
		cut_count += answered < count;
		/* An undone run must not have used up the limit. */
		CU_ASSERT_TRUE_FATAL(answered > before);
	}
	CU_ASSERT_TRUE(cut_count > 2);
	compare_by_draining("z");
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(random_runs_give_the_same_replies_events_and_members),
	    SUITE_CASE(a_member_that_keeps_moving_touches_few_leaves),
	    SUITE_CASE(a_run_longer_than_its_list_is_applied_in_parts),
	    SUITE_CASE(a_refused_command_leaves_the_others_applied),
	    SUITE_CASE(only_the_commands_that_meet_a_damaged_leaf_fail),
	    SUITE_CASE(
		at_the_limit_of_a_batch_the_answered_commands_are_applied),
	};

	return suite_run(
	    "deferred_edits", cases, SUITE_COUNT(cases), argc, argv);
}
