/* Reads through the cache are compared with the same reads without it. */
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/key_query.h"
#include "common/engine/types/stream_groups.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define MEMBERS 6000U
#define SCORES 300U
#define LONG_BYTES 3000U
#define KEY "board"

static struct {
	struct memory_store *memory;
	struct tcp_store plain;
	struct tcp_store cached; /* counts its lookups */
	struct node_cache *cache;
	uint64_t epoch;
	size_t lookup_count;
	bool is_uncommitted;
	struct rng rng;
} world;

static enum status
count_lookup(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	enum status status =
	    world.plain.ask(context, database, key, out, found, err);

	world.lookup_count++;
	if (world.is_uncommitted)
		out->sequence = 0;
	return status;
}

static struct node_cache *
get_cache(void *context)
{
	return node_cache_enter(world.cache, world.epoch) ? world.cache : NULL;
}

static void
replace_store(void)
{
	world.memory = memory_store_create();
	world.cached = world.plain = memory_store_reads(world.memory);
	world.cached.ask = count_lookup;
	world.cached.nodes = get_cache;
}

static void
start(size_t bytes_max)
{
	memset(&world, 0, sizeof(world));
	world.rng = rng_seeded(suite_seed());
	world.cache = node_cache_create();
	node_cache_resize(world.cache, bytes_max);
	replace_store();
}

static void
end(void)
{
	node_cache_close(world.cache);
	memory_store_close(world.memory);
}

/* A few are too long for a node of the cache. */
static struct slice
member_of(uint32_t number)
{
	static uint8_t bytes[LONG_BYTES];

	memcpy(bytes, &number, sizeof(number));
	return slice_of(bytes, number % 1000 == 999 ? LONG_BYTES : 12);
}

static void
send(const struct command *command)
{
	struct batch_builder batch = {0};

	CU_ASSERT_TRUE_FATAL(batch_builder_add(&batch, command));
	batch_builder_end_group(&batch);
	(void)memory_store_write(world.memory, &batch);
	batch_builder_deinit(&batch);
}

/* Frees the mutation. */
static void
mutate(struct buffer *mutation)
{
	send(&(struct command){.op = COMMAND_ELEMENTS,
	    .key = slice_of_string(KEY),
	    .value = buffer_slice(mutation),
	    .delta = elements_rules(buffer_slice(mutation))});
	buffer_deinit(mutation);
}

/* Changes `count` consecutive members. A put draws scores below `scores`. */
static void
change(enum ordered_op op, uint32_t first, uint32_t count, uint64_t scores)
{
	struct buffer mutation = {0};
	uint8_t score[SCORE_BYTES];

	ordered_begin(&mutation,
	    &(struct ordered_change){.type = VALUE_SORTED_SET, .op = op});
	for (uint32_t i = first; i < first + count; i++) {
		score_store(score, (double)rng_below(&world.rng, scores));
		ordered_add(&mutation, VALUE_SORTED_SET, member_of(i),
		    slice_of(score, sizeof(score)));
	}
	mutate(&mutation);
}

static enum status
find_member(void *view, struct slice member, struct element *out, bool *found,
    struct error *err)
{
	return value_view_find(view, member, out, found, err);
}

static void
open_tree(const struct tcp_store *store, unsigned search_count,
    struct value_tree *out)
{
	struct tcp_entry entry;
	struct error err;
	bool found;

	ASSERT_OK(store->ask(store->context, 0, slice_of_string(KEY), &entry,
		      &found, &err),
	    &err);
	CU_ASSERT_TRUE_FATAL(found);
	entry.value = arena_dup(&out->memory, entry.value);
	CU_ASSERT_TRUE_FATAL(value_view_open(store, &entry, &out->view));
	(void)value_tree_open(out);
	value_tree_use_cache(out, search_count);
}

static void
ask(const struct tcp_store *store, const struct key_query *query,
    struct buffer *out)
{
	uint8_t bytes[KEY_ANSWER_HEAD_BYTES_MAX + KEY_ANSWER_ELEMENT_BYTES_MAX];
	uint8_t memory[KEY_ANSWER_ELEMENT_BYTES_MAX];
	struct value_tree set = {0};
	const struct key_query_source source = {
	    &set.tree, &set.view, find_member, memory};
	struct key_answer answer;
	struct error err;

	open_tree(store, 1, &set);
	ASSERT_OK(key_query_answer(query, &source, &answer, &err), &err);
	buffer_append_slice(out, key_answer_encode(&answer, bytes));
	value_tree_close(&set);
}

/* Returns the lookups of the read that may use the cache. */
static size_t
compare(const struct key_query *query)
{
	struct buffer expected = {0};
	struct buffer answer = {0};

	world.lookup_count = 0;
	ask(&world.plain, query, &expected);
	ask(&world.cached, query, &answer);
	CU_ASSERT_TRUE_FATAL(
	    slice_equal(buffer_slice(&answer), buffer_slice(&expected)));
	buffer_deinit(&expected);
	buffer_deinit(&answer);
	return world.lookup_count;
}

static void
compare_random_query(void)
{
	static const uint32_t orders[] = {0, 0, ZSET_BY_SCORE, ZSET_BY_MEMBER,
	    ZSET_BY_SCORE | ZSET_WITHOUT_FIRST | ZSET_WITHOUT_LAST};
	struct rng *rng = &world.rng;
	uint64_t spread = rng_below(rng, 2) == 0 ? 200 : MEMBERS;
	uint8_t scores[2][SCORE_BYTES];
	struct key_query query = {
	    .kind = (enum key_query_kind)(KEY_QUERY_RANK + rng_below(rng, 3)),
	    .member = member_of((uint32_t)rng_below(rng, MEMBERS)),
	    .range = {.flags = orders[rng_below(rng, SUITE_COUNT(orders))],
		.first = (int64_t)rng_below(rng, spread),
		.from.value = slice_of(scores[0], SCORE_BYTES),
		.to.value = slice_of(scores[1], SCORE_BYTES),
		.is_backwards = rng_below(rng, 2) == 0}};

	query.range.last = query.range.first + (int64_t)rng_below(rng, 100);
	query.range.to.member = query.member;
	score_store(scores[0], (double)rng_below(rng, SCORES));
	score_store(scores[1], score_load(query.range.from.value) + 3);
	(void)compare(&query);
}

static void
change_at_random(void)
{
	uint64_t choice = rng_below(&world.rng, 100);
	uint32_t first = (uint32_t)rng_below(&world.rng, MEMBERS);

	if (choice == 0) {
		send(&(struct command){
		    .op = COMMAND_DELETE, .key = slice_of_string(KEY)});
		change(ORDERED_PUT, 0, MEMBERS, SCORES);
	} else {
		change(choice < 40 ? ORDERED_REMOVE : ORDERED_PUT, first,
		    choice % 10 == 0 ? 200 : 1, SCORES);
	}
}

static const size_t limits[] = {NODE_CACHE_BYTES_MAX, 8000, 1000, 256, 0};

static void
answers_are_the_same_within_any_limit(void)
{
	for (size_t i = 0; i < SUITE_COUNT(limits); i++) {
		start(limits[i]);
		change(ORDERED_PUT, 0, MEMBERS, SCORES);
		for (unsigned round = 0; round < 200; round++) {
			change_at_random();
			for (unsigned read = 0; read < 12; read++)
				compare_random_query();
			CU_ASSERT_TRUE_FATAL(
			    node_cache_bytes(world.cache) <= limits[i]);
		}
		end();
	}
}

/* Lists and streams */

#define NAMES 4U
#define MANY_SEARCHES 10U

/* The size of the last needs two bytes in the key of a record. */
static struct slice
draw_name(struct rng *rng)
{
	static const uint8_t bytes[200];
	uint64_t number = rng_below(rng, NAMES);

	return slice_of(bytes, number + 1 < NAMES ? number : sizeof(bytes));
}

/* Appends `count` elements. The ids of a stream are 1-0, 1-1 and so on. */
static void
append(enum value_type type, uint32_t count)
{
	struct buffer mutation = {0};

	ordered_begin(&mutation,
	    &(struct ordered_change){.type = type,
		.op = ORDERED_PUT,
		.flags =
		    type == VALUE_STREAM ? STREAM_ANY_NUMBER : LIST_RIGHT});
	for (uint32_t i = 0; i < count; i++)
		if (type == VALUE_STREAM)
			stream_entry_append(&mutation, (struct stream_id){1, 0},
			    slice_of_string("\1f\1v"));
		else
			ordered_add(&mutation, type,
			    member_of((uint32_t)rng_next(&world.rng)),
			    SLICE_EMPTY);
	mutate(&mutation);
}

static void
change_list(void)
{
	struct buffer mutation = {0};

	append(VALUE_LIST, 1 + (uint32_t)rng_below(&world.rng, 100));
	ordered_begin(&mutation,
	    &(struct ordered_change){.type = VALUE_LIST,
		.op = ORDERED_TAKE,
		.flags = rng_below(&world.rng, 2) == 0 ? TAKE_LAST : 0U,
		.first = (int64_t)rng_below(&world.rng, 100)});
	mutate(&mutation);
}

static void
change_group(void)
{
	static const enum ordered_op ops[] = {
	    ORDERED_GROUP, ORDERED_DELIVER, ORDERED_DELIVER, ORDERED_ACK};
	struct rng *rng = &world.rng;
	struct group_change change = {
	    .op = ops[rng_below(rng, SUITE_COUNT(ops))]};
	struct stream_id id = {1, rng_below(rng, 1000)};
	struct buffer mutation = {0};

	change.group = draw_name(rng);
	change.consumer = draw_name(rng);
	change.count = change.op == ORDERED_DELIVER ? 100 : -1;
	group_change_encode(&change, &mutation);
	for (int i = 0; i < 100 && change.op == ORDERED_ACK; i++, id.number++)
		stream_entry_append(&mutation, id, SLICE_EMPTY);
	mutate(&mutation);
}

static bool
note_element(void *out, uint64_t rank, const struct element *element)
{
	varint_append(out, rank);
	buffer_append_slice(out, element->member);
	buffer_append_slice(out, element->value);
	return true;
}

static void
search_stream(const struct tree *tree, struct rng *rng, struct buffer *out)
{
	struct group_record record = {
	    .kind = (enum group_record_kind)(RECORD_GROUP + rng_below(rng, 4))};
	struct tree_range range;
	struct error err;
	uint64_t rank;
	bool found;

	record.group = draw_name(rng);
	record.consumer = draw_name(rng);
	record.id = (struct stream_id){1, rng_below(rng, MEMBERS)};
	ASSERT_OK(stream_rank(tree, record.id, &rank, &err), &err);
	varint_append(out, rank);
	ASSERT_OK(stream_groups_from(tree, &record, &range, &err), &err);
	varint_append(out, range.from);
	varint_append(out, range.end);
	ASSERT_OK(stream_groups_find(tree, &record, &found, &err), &err);
	if (found)
		group_record_append(out, &record);
}

static void
search_tree(const struct tcp_store *store, struct rng rng, struct buffer *out)
{
	struct value_tree value = {0};
	struct tree_range range = {.is_backwards = rng_below(&rng, 2) == 0};
	struct element element;
	struct error err;

	open_tree(store, MANY_SEARCHES, &value);
	range.from = rng_below(&rng, 4) == 0
	    ? value.tree.count - 1
	    : rng_below(&rng, value.tree.count);
	range.end = range.from + 1 +
	    rng_below(&rng, value.tree.count - range.from) % 1000;
	ASSERT_OK(tree_at(&value.tree, range.from, &element, &err), &err);
	(void)note_element(out, 0, &element);
	ASSERT_OK(
	    tree_visit(&value.tree, &range, note_element, out, &err), &err);
	if (value.tree.type == VALUE_STREAM)
		search_stream(&value.tree, &rng, out);
	value_tree_close(&value);
}

static void
compare_random_searches(void)
{
	const struct rng rng = rng_split(&world.rng);
	struct buffer expected = {0};
	struct buffer answer = {0};

	search_tree(&world.plain, rng, &expected);
	search_tree(&world.cached, rng, &answer);
	CU_ASSERT_TRUE_FATAL(
	    slice_equal(buffer_slice(&answer), buffer_slice(&expected)));
	buffer_deinit(&expected);
	buffer_deinit(&answer);
}

static void
compare_while_changing(enum value_type type, void (*change_value)(void))
{
	for (size_t i = 0; i < SUITE_COUNT(limits); i++) {
		start(limits[i]);
		append(type, MEMBERS);
		for (unsigned round = 0; round < 100; round++) {
			change_value();
			for (unsigned read = 0; read < 12; read++)
				compare_random_searches();
			CU_ASSERT_TRUE_FATAL(
			    node_cache_bytes(world.cache) <= limits[i]);
		}
		CU_ASSERT_TRUE(node_cache_bytes(world.cache) >= limits[i] / 32);
		end();
	}
}

static void
searches_of_a_list_are_the_same(void)
{
	compare_while_changing(VALUE_LIST, change_list);
}

static void
searches_of_a_stream_and_its_groups_are_the_same(void)
{
	compare_while_changing(VALUE_STREAM, change_group);
}

static const struct key_query first_ten = {
    .kind = KEY_QUERY_RANGE, .range.last = 9};

/* Short members only, so that every node can be kept. */
static void
fill_short(uint64_t scores)
{
	for (uint32_t first = 0; first < MEMBERS; first += 1000)
		change(ORDERED_PUT, first, 999, scores);
}

static void
a_state_that_is_read_often_needs_only_its_metadata(void)
{
	size_t uncached;

	start(NODE_CACHE_BYTES_MAX);
	fill_short(SCORES);
	uncached = compare(&first_ten);
	CU_ASSERT_TRUE(uncached >= 3);
	CU_ASSERT_EQUAL(compare(&first_ten), uncached);
	CU_ASSERT_EQUAL(node_cache_bytes(world.cache), 0);
	(void)compare(&first_ten);
	CU_ASSERT_EQUAL(compare(&first_ten), 1);
	end();
}

static void
an_uncommitted_value_is_not_kept(void)
{
	start(NODE_CACHE_BYTES_MAX);
	fill_short(SCORES);
	world.is_uncommitted = true;
	for (int i = 0; i < 10; i++)
		(void)compare(&first_ten);
	CU_ASSERT_EQUAL(node_cache_bytes(world.cache), 0);
	end();
}

/* Each store has the same sequences, and other scores. */
static void
epochs_share_no_node(void)
{
	static const uint64_t epochs[] = {1, 2, 1, 2};

	start(NODE_CACHE_BYTES_MAX);
	for (size_t i = 0; i < SUITE_COUNT(epochs); i++) {
		memory_store_close(world.memory);
		replace_store();
		world.epoch = epochs[i];
		world.rng = rng_seeded(epochs[i]);
		fill_short(SCORES);
		for (int read = 0; read < 5; read++)
			(void)compare(&first_ten);
	}
	end();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(answers_are_the_same_within_any_limit),
	    SUITE_CASE(searches_of_a_list_are_the_same),
	    SUITE_CASE(searches_of_a_stream_and_its_groups_are_the_same),
	    SUITE_CASE(a_state_that_is_read_often_needs_only_its_metadata),
	    SUITE_CASE(an_uncommitted_value_is_not_kept),
	    SUITE_CASE(epochs_share_no_node),
	};

	return suite_run("node_cache", cases, SUITE_COUNT(cases), argc, argv);
}
