/*
 * test_large_ordered - random commands on lists and sorted sets that are small,
 * large, or alternate, compared with arrays. Elements, ranks, heads, nodes and
 * hashes must match, and nothing may remain after garbage collection.
 *
 * TEST_SEED picks the run, TEST_ROUNDS its length.
 */
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/integer.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/values/plain_ordered.h"
#include "tests/support/suite.h"

#define KEYS 4
#define MEMBERS 900
#define STEPS 700
#define DAY_MS (24u * 60 * 60 * 1000)

/* A key's value, in the packed encoding at any size; empty if absent. */
struct model {
	enum value_type type;
	uint64_t deadline_ms;
	struct buffer value;
};

static struct apply_fixture fixture;
static struct model models[KEYS];
static struct rng rng;
static struct buffer list;
static size_t large_count; /* checks that met a large value */

static struct slice
key_of(unsigned key)
{
	static const char names[] = "abcd";

	return slice_of(names + key, 1);
}

static bool
is_there(const struct model *model)
{
	return buffer_size(&model->value) > 0;
}

static void
forget(struct model *model)
{
	buffer_deinit(&model->value);
	*model = (struct model){0};
}

static void
set(struct model *model, enum value_type type, struct slice value)
{
	struct buffer copy = {0};

	buffer_append_slice(&copy, value);
	buffer_deinit(&model->value);
	model->value = copy;
	model->type = type;
	if (!is_there(model))
		forget(model);
}

static enum group_result
run(struct command command, struct reply_command *reply)
{
	return apply_fixture_one(&fixture, &command, reply);
}

/* Changing */

/* Most are short, some fill a leaf, few are much longer. */
static void
add_member(enum value_type type, uint32_t number)
{
	static uint8_t bytes[3000];
	uint8_t score[SCORE_BYTES];
	size_t size = number % 101 == 0 ? 600 + number % 2000
	    : number % 11 == 0          ? 100 + number % 100
					: 4 + number % 20;

	memset(bytes, 'a' + (int)(number % 26), sizeof(bytes));
	memcpy(bytes, &number, sizeof(number));
	score_store(score, (double)rng_below(&rng, 60) / 4 - 5);
	ordered_add(
	    &list, type, slice_of(bytes, size), slice_of(score, sizeof(score)));
}

/* Many now and then: so a value grows, and again becomes small. */
static uint64_t
some(uint64_t few, uint64_t many)
{
	return 1 + rng_below(&rng, rng_below(&rng, 6) == 0 ? many : few);
}

/* Elements that the operation names. */
static uint64_t
choose_list(struct ordered_change *change)
{
	switch (change->op) {
	case ORDERED_PUT:
		change->flags = (uint32_t)rng_below(&rng, 4);
		return some(8, 300);
	case ORDERED_TAKE:
		change->flags = (uint32_t)rng_below(&rng, 2);
		change->first = (int64_t)some(5, 400);
		return 0;
	case ORDERED_REMOVE:
		change->first = (int64_t)rng_below(&rng, 5) - 2;
		return 1;
	case ORDERED_CUT:
		change->first = (int64_t)rng_below(&rng, 60) - 10;
		change->second = -(int64_t)some(10, 400);
		return 0;
	case ORDERED_SET:
		change->first = (int64_t)rng_below(&rng, 300) - 150;
		return 1;
	case ORDERED_INSERT:
		change->flags = (uint32_t)rng_below(&rng, 2);
		return 2;
	default:
		return rng_below(&rng, 400);
	}
}

static uint64_t
choose_sorted_set(struct ordered_change *change)
{
	static const uint32_t flags[] = {0, 0, 0, ZSET_IF_ABSENT,
	    ZSET_IF_PRESENT, ZSET_IF_GREATER, ZSET_IF_LESS, ZSET_ADD};

	switch (change->op) {
	case ORDERED_PUT:
		change->flags = flags[rng_below(&rng, SUITE_COUNT(flags))];
		return change->flags == ZSET_ADD ? 1 : some(8, 300);
	case ORDERED_TAKE:
		change->flags = (uint32_t)rng_below(&rng, 2);
		change->first = (int64_t)some(5, 400);
		return 0;
	case ORDERED_REMOVE:
		return some(20, 900);
	case ORDERED_CUT:
		if (rng_below(&rng, 3) == 0) {
			change->flags = ZSET_BY_SCORE;
			return 2;
		}
		change->first = (int64_t)rng_below(&rng, 500) - 250;
		change->second = change->first + (int64_t)some(5, 250);
		return 0;
	default:
		return rng_below(&rng, 400);
	}
}

/* Another type refuses, but for a REPLACE. */
static void
change_value(unsigned key)
{
	static const enum ordered_op ops[] = {ORDERED_PUT, ORDERED_PUT,
	    ORDERED_PUT, ORDERED_PUT, ORDERED_TAKE, ORDERED_REMOVE, ORDERED_CUT,
	    ORDERED_SET, ORDERED_INSERT};
	struct model *model = &models[key];
	bool is_list = key % 2 == 0;
	struct ordered_change change = {
	    .type = is_list ? VALUE_LIST : VALUE_SORTED_SET,
	    .op = ops[rng_below(&rng, is_list ? 9 : 7)]};
	struct command command = {
	    .op = COMMAND_ELEMENTS, .key = key_of(key), .delta = ORDERED_RULES};
	struct reply_command reply;
	struct arena memory = {0};
	enum group_result result;
	struct slice after;
	bool fits;

	if (rng_below(&rng, 50) == 0)
		change.op = ORDERED_REPLACE;
	buffer_clear(&list, SIZE_MAX);
	for (uint64_t count = is_list ? choose_list(&change)
				      : choose_sorted_set(&change),
		      i = 0;
	     i <= count; i++)
		if (i == 0)
			ordered_begin(&list, &change);
		else
			add_member(
			    change.type, (uint32_t)rng_below(&rng, MEMBERS));
	command.value = buffer_slice(&list);
	result = run(command, &reply);
	fits = change.op == ORDERED_REPLACE || !is_there(model) ||
	    model->type == change.type;
	if (!fits) {
		CU_ASSERT_EQUAL_FATAL(result, GROUP_WRONG_TYPE);
		return;
	}
	if (change.op == ORDERED_REPLACE)
		model->deadline_ms = 0;
	if (plain_ordered_change(
		command.value, buffer_slice(&model->value), &memory, &after)) {
		CU_ASSERT_EQUAL_FATAL(result, GROUP_APPLIED);
		set(model, change.type, after);
	} else {
		CU_ASSERT_EQUAL_FATAL(result,
		    change.op == ORDERED_SET ? GROUP_REFUSED : GROUP_APPLIED);
	}
	arena_deinit(&memory);
}

static void
set_string(unsigned key)
{
	const struct command command = {
	    .op = COMMAND_PUT, .key = key_of(key), .value = key_of(key)};
	struct reply_command reply;

	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	models[key].deadline_ms = 0;
	set(&models[key], VALUE_STRING, command.value);
}

static void
delete_key(unsigned key)
{
	const struct command command = {
	    .op = COMMAND_DELETE, .key = key_of(key)};
	struct reply_command reply;

	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(reply.affected, is_there(&models[key]));
	forget(&models[key]);
}

/* As FLUSHALL does it: at once nothing is left but the last key of all. */
static void
delete_all(unsigned key)
{
	const struct command command = {.op = COMMAND_DELETE_RANGE};
	struct reply_command reply;

	if (rng_below(&rng, 20) != 0)
		return;
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(fixture.map.record_count, 1);
	for (key = 0; key < KEYS; key++)
		forget(&models[key]);
}

static void
set_deadline(unsigned key)
{
	const struct command command = {.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .key = key_of(key),
	    .expiry_ms = 1 + (int64_t)rng_below(&rng, DAY_MS)};
	struct reply_command reply;

	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	if (is_there(&models[key]))
		models[key].deadline_ms =
		    fixture.now_ms + (uint64_t)command.expiry_ms;
}

/* As RENAME does it. */
static void
rename_key(unsigned key)
{
	unsigned target =
	    (key + 1 + (unsigned)rng_below(&rng, KEYS - 1)) % KEYS;
	const struct command commands[] = {
	    {.op = COMMAND_CHECK,
		.flags = COMMAND_IF_PRESENT,
		.key = key_of(key)},
	    {.op = COMMAND_COPY, .key = key_of(target), .value = key_of(key)},
	    {.op = COMMAND_DELETE, .key = key_of(key)},
	};
	struct reply_command reply;

	for (size_t i = 0; i < 3; i++)
		apply_fixture_add(&fixture, &commands[i]);
	apply_fixture_end_group(&fixture);
	apply_fixture_send(&fixture);
	CU_ASSERT_EQUAL_FATAL(apply_fixture_next(&fixture, &reply),
	    is_there(&models[key]) ? GROUP_APPLIED : GROUP_CONDITION_FAILED);
	if (!is_there(&models[key]))
		return;
	forget(&models[target]);
	models[target] = models[key];
	models[key] = (struct model){0};
}

/* Checking */

static struct slice
stored(const struct large_key *key)
{
	static uint8_t bytes[64];

	bytes[0] = 0xff;
	bytes[1] = 2;
	memcpy(bytes + 2, key->bytes, key->size);
	return slice_of(bytes, key->size + 2u);
}

static enum status
get_node(void *context, uint32_t number, struct slice *node, struct error *err)
{
	const struct large *large = context;
	struct large_key key = large_node_key(large->version, number);
	struct entry entry;

	CU_ASSERT_TRUE_FATAL(
	    map_store_find(&fixture.map, stored(&key), 0, &entry));
	*node = entry.value;
	return STATUS_OK;
}

/* Compares an element with that of the array, of which this is the rest. */
static bool
assert_element(void *context, uint64_t rank, const struct element *element)
{
	struct packed *rest = context;
	struct element wanted = {0};

	CU_ASSERT_TRUE_FATAL(packed_next(rest, &wanted));
	CU_ASSERT_TRUE_FATAL(slice_equal(element->member, wanted.member));
	CU_ASSERT_TRUE_FATAL(slice_equal(element->value, wanted.value));
	return true;
}

/* The hash of a sorted set has each member, with its score. */
static void
assert_hash(const struct large *large, struct packed members)
{
	uint64_t count = 0;
	uint64_t bytes = 0;
	struct element element;

	for (uint64_t at = 0; at <= UINT32_MAX;
	     at = large_bucket_end(large->buckets, (uint32_t)at)) {
		struct large_key key =
		    large_bucket_key(large->version, (uint32_t)at);
		struct packed bucket = {0};
		struct entry entry;

		if (!map_store_find(&fixture.map, stored(&key), 0, &entry))
			continue;
		CU_ASSERT_TRUE_FATAL(packed_open(entry.value, &bucket));
		count += bucket.count;
	}
	CU_ASSERT_EQUAL_FATAL(count, members.count);
	while (packed_next(&members, &element)) {
		struct large_key key = large_bucket_key(large->version,
		    large_bucket(large->buckets,
			large_hash(large->seed, element.member)));
		struct element found;
		struct packed bucket;
		struct entry entry;

		CU_ASSERT_TRUE_FATAL(
		    map_store_find(&fixture.map, stored(&key), 0, &entry));
		CU_ASSERT_TRUE_FATAL(packed_open(entry.value, &bucket) &&
		    packed_find(&bucket, element.member, &found));
		CU_ASSERT_TRUE_FATAL(slice_equal(found.value, element.value));
		bytes += element_size(VALUE_HASH, &element);
	}
	CU_ASSERT_EQUAL_FATAL(large->bytes, bytes);
}

static void
assert_large(const struct model *model, const struct large *large)
{
	const struct tree_nodes nodes = {
	    .context = (void *)(uintptr_t)large, .get = get_node};
	struct tree tree = large_tree(large, &nodes);
	const struct tree_range all = {.end = tree.count};
	struct arena memory = {0};
	struct packed rest;
	struct error err;

	CU_ASSERT_TRUE_FATAL(packed_open(buffer_slice(&model->value), &rest));
	CU_ASSERT_EQUAL_FATAL(large->count, rest.count);
	if (model->type == VALUE_SORTED_SET)
		assert_hash(large, rest);
	else
		CU_ASSERT_EQUAL_FATAL(large->bytes, rest.elements.size);
	tree.root = arena_dup(&memory, tree.root);
	tree.first.row = arena_dup(&memory, tree.first.row);
	tree.last.row = arena_dup(&memory, tree.last.row);
	ASSERT_OK(tree_visit(&tree, &all, assert_element, &rest, &err), &err);
	CU_ASSERT_EQUAL_FATAL(rest.count, 0);
	arena_deinit(&memory);
	large_count++;
}

static void
assert_key(unsigned key)
{
	const struct model *model = &models[key];
	struct large large;
	struct entry entry;

	if (!map_store_find(
		&fixture.map, key_of(key), fixture.now_ms, &entry)) {
		CU_ASSERT_FALSE_FATAL(is_there(model));
		return;
	}
	CU_ASSERT_TRUE_FATAL(is_there(model));
	CU_ASSERT_EQUAL_FATAL(entry.deadline_ms, model->deadline_ms);
	CU_ASSERT_EQUAL_FATAL(entry.type, model->type);
	if (model->type != VALUE_STRING && large_open(entry.value, &large)) {
		struct buffer head = {0};

		/* It is lent until the next look. */
		buffer_append_slice(&head, entry.value);
		CU_ASSERT_TRUE_FATAL(large_open(buffer_slice(&head), &large));
		assert_large(model, &large);
		buffer_deinit(&head);
		return;
	}
	CU_ASSERT_TRUE_FATAL(
	    slice_equal(entry.value, buffer_slice(&model->value)));
}

/* The collector */

/* Lists what the version has beside its key; false if there is more. */
static bool
list_entries(uint64_t version, struct buffer *out)
{
	struct large_key owner = large_owner_key(version);
	struct slice start = stored(&owner);

	for (size_t i = 0; i < fixture.map.record_count; i++) {
		struct slice key = map_store_key(&fixture.map, i);
		uint32_t bucket;

		if (!slice_starts_with(key, start) ||
		    !large_bucket_take(
			slice_of(key.data + 2, key.size - 2), &bucket))
			continue;
		if (buffer_size(out) == 40 * sizeof(bucket))
			return false;
		u32_store(buffer_reserve(out, sizeof(bucket)), bucket);
		buffer_commit(out, sizeof(bucket));
	}
	return true;
}

/* Sends a COLLECT for one of the versions that are due; false if none is. */
static bool
collect(void)
{
	struct collection collection = {0};
	struct buffer entries = {0};
	struct command command = {
	    .op = COMMAND_ELEMENTS, .key = key_of(0), .delta = LARGE_RULES};
	struct reply_command reply;
	bool is_due = false;

	for (size_t i = 0; i < fixture.map.record_count && !is_due; i++) {
		struct slice key = map_store_key(&fixture.map, i);

		is_due = key.size > 2 && key.data[0] == 0xff &&
		    key.data[1] == 2 &&
		    large_due_take(slice_of(key.data + 2, key.size - 2),
			&collection.due_ms, &collection.version) &&
		    collection.due_ms <= fixture.now_ms;
	}
	if (!is_due)
		return false;
	collection.has_all = rng_below(&rng, 3) == 0;
	collection.is_last =
	    collection.has_all || list_entries(collection.version, &entries);
	collection.buckets = buffer_slice(&entries);
	buffer_clear(&list, SIZE_MAX);
	elements_collect(&list, &collection);
	command.value = buffer_slice(&list);
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	buffer_deinit(&entries);
	return true;
}

static void
pass_time(uint64_t ms)
{
	const struct command nothing = {
	    .op = COMMAND_DELETE, .key = slice_of_string("nothing")};
	struct reply_command reply;

	fixture.now_ms += ms;
	for (unsigned i = 0; i < KEYS; i++)
		if (models[i].deadline_ms != 0 &&
		    models[i].deadline_ms <= fixture.now_ms)
			forget(&models[i]);
	(void)run(nothing, &reply);
}

static void
step(void)
{
	static void (*const others[])(unsigned key) = {
	    set_string, delete_key, delete_all, set_deadline, rename_key};
	unsigned key = (unsigned)rng_below(&rng, KEYS);

	switch (rng_below(&rng, 30)) {
	case 0:
		others[rng_below(&rng, SUITE_COUNT(others))](key);
		break;
	case 1:
		pass_time(rng_below(&rng, DAY_MS / 8));
		break;
	case 2:
		for (unsigned i = 0; i < 5 && collect(); i++)
			continue;
		break;
	default:
		change_value(key);
	}
	assert_key(key);
}

/* All keys were deleted. */
static void
assert_nothing_stays(void)
{
	/* The latest look is a day away, by when writers are forgotten. */
	for (unsigned i = 0; i < 4; i++) {
		pass_time(DAY_MS / 2);
		while (collect())
			continue;
	}
	map_store_purge(&fixture.map, fixture.now_ms);
	CU_ASSERT_EQUAL_FATAL(fixture.map.record_count, 1);
}

static void
values_are_what_was_written(void)
{
	const char *rounds = getenv("TEST_ROUNDS");
	unsigned long count = rounds == NULL ? 12 : strtoul(rounds, NULL, 10);

	rng = rng_seeded(suite_seed());
	for (unsigned long round = 0; round < count; round++) {
		apply_fixture_init(&fixture, 7);
		for (unsigned i = 0; i < STEPS; i++)
			step();
		for (unsigned key = 0; key < KEYS; key++) {
			assert_key(key);
			delete_key(key);
		}
		assert_nothing_stays();
		apply_fixture_deinit(&fixture);
	}
	CU_ASSERT_TRUE(large_count > count);
	suite_count(count * STEPS, "commands on ordered values, none wrong");
	buffer_deinit(&list);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(values_are_what_was_written),
	};

	return suite_run(
	    "large_ordered", cases, SUITE_COUNT(cases), argc, argv);
}
