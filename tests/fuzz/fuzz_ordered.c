/*
 * Operations on a list, sorted set or stream whose nodes may be corrupt. The
 * input selects the mutations that are applied to one key, and the nodes that
 * are altered or missing. With corruption, a command is refused and a read
 * fails; without it, all elements are present. Each mutation is also tried as a
 * query, and as an answer.
 */
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/key_query.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/apply/apply_fixture.h"

#define LIST_BYTES_TAKEN 600
#define STEPS_MAX 20

/* Entries beside the key are damaged by their numbers, modulo this. */
#define PLACES 16u

enum step {
	STEP_LIST, /* as it is in the input */
	STEP_FILL, /* many elements at the end */
	STEP_DAMAGE,
	STEP_LOSE,
	STEP_LAST = STEP_LOSE,
};

static struct apply_fixture fixture;
static struct apply_store store; /* without damage */
static bool has_damage;
static bool are_lost[PLACES];
static struct {
	uint16_t place;
	uint8_t change; /* of the bits of that byte; 0: none */
} damages[PLACES];

/* Matches element entries, which follow the mark and their space's byte. */
static bool
is_beside(struct slice key, uint32_t *number)
{
	return key.size > 2 && key.data[0] == 0xff && key.data[1] == 2 &&
	    large_bucket_take(slice_of(key.data + 2, key.size - 2), number);
}

static enum status
get(void *context, const struct apply_key *key, struct entry *out, bool *found,
    struct error *err)
{
	enum status status = store.get(context, key, out, found, err);
	uint32_t number;

	if (status != STATUS_OK || !*found || !is_beside(key->key, &number))
		return status;
	number = number / 2 % PLACES;
	*found = !are_lost[number];
	/* The value is borrowed, but not shared. */
	if (damages[number].place < out->value.size)
		((uint8_t *)(uintptr_t)
			out->value.data)[damages[number].place] ^=
		    damages[number].change;
	return STATUS_OK;
}

static void
run_query(struct slice bytes)
{
	const struct command command = {
	    .op = COMMAND_CHECK, .key = slice_of_string("k"), .value = bytes};
	struct reply_command reply;
	struct key_answer answer;
	struct key_query query;

	(void)key_answer_decode(bytes, &answer);
	if (!key_query_decode(bytes, &query) ||
	    apply_fixture_one(&fixture, &command, &reply) != GROUP_APPLIED ||
	    !reply.has_old)
		return;
	CHECK(key_answer_decode(reply.old, &answer));
	CHECK(query.kind != KEY_QUERY_RANGE ||
	    answer.number <= key_query_elements_max(&query));
}

static void
run(struct slice list)
{
	uint8_t *bytes = fuzz_copy(list);
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("k"),
	    .value = slice_of(bytes, list.size),
	    .delta = elements_rules(list)};
	struct reply_command reply;

	if (value_type_is_ordered(elements_list_type(list)) &&
	    elements_check(command.value))
		(void)apply_fixture_one(&fixture, &command, &reply);
	run_query(command.value);
	mem_free(bytes);
}

/* Creates a consumer group, and delivers all new entries to it. */
static void
deliver(void)
{
	static const enum ordered_op ops[] = {ORDERED_GROUP, ORDERED_DELIVER};

	for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
		struct buffer list = {0};

		group_change_encode(
		    &(struct group_change){.op = ops[i]}, &list);
		run(buffer_slice(&list));
		buffer_deinit(&list);
	}
}

/* Elements that make a value large after a few times. */
static void
fill(enum value_type type, struct slice *input)
{
	uint64_t count = fuzz_take_number(input, 1, 200);
	size_t size = (size_t)fuzz_take_number(input, 2, 40);
	static uint32_t last;
	struct buffer list = {0};

	elements_begin_value(&list, type, true);
	for (; count > 0; count--) {
		uint8_t member[40] = {0};
		uint8_t value[SCORE_BYTES] = {1, 'f', 1, 'v'};

		/* Greater each time, as the id of a stream has to be. */
		last++;
		for (unsigned i = 0; i < sizeof(last); i++)
			member[i] = (uint8_t)(last >> (24 - 8 * i));
		elements_add(&list,
		    slice_of(
			member, type == VALUE_STREAM ? STREAM_ID_BYTES : size),
		    slice_of(value, type == VALUE_STREAM ? 4 : sizeof(value)));
	}
	run(buffer_slice(&list));
	buffer_deinit(&list);
	if (type == VALUE_STREAM && size % 2 != 0)
		deliver();
}

static enum status
get_node(void *context, uint32_t number, struct slice *node, struct error *err)
{
	const struct large *large = context;
	struct large_key key = large_node_key(large->version, number);
	uint8_t bytes[2 + LARGE_KEY_BYTES_MAX] = {0xff, 2};
	struct apply_key wanted = {.now_ms = fixture.now_ms};
	struct entry entry;
	bool found;

	memcpy(bytes + 2, key.bytes, key.size);
	wanted.key = slice_of(bytes, key.size + 2u);
	wanted.hash = hash64(wanted.key);
	if (get(store.context, &wanted, &entry, &found, err) != STATUS_OK)
		return err->code;
	*node = entry.value;
	return found ? STATUS_OK : error_set(err, STATUS_CORRUPT, "lost");
}

static bool
count(void *context, uint64_t rank, const struct element *element)
{
	uint64_t *seen = context;

	++*seen;
	return true;
}

/* Goes over all elements, forwards or backwards. */
static void
read_all(bool is_backwards)
{
	struct tree_range all = {.is_backwards = is_backwards};
	struct buffer head = {0};
	struct tree_nodes nodes;
	uint64_t seen = 0;
	struct large large;
	struct entry entry;
	struct tree tree;
	struct error err;

	if (!apply_fixture_find(&fixture, "k", &entry))
		return;
	buffer_append_slice(&head, entry.value);
	if (large_open(buffer_slice(&head), &large)) {
		nodes = (struct tree_nodes){.context = &large, .get = get_node};
		tree = large_tree(&large, &nodes);
		all.end = tree.count;
		if (tree_visit(&tree, &all, count, &seen, &err) != STATUS_OK)
			CHECK(has_damage && err.code == STATUS_CORRUPT);
		else
			CHECK(has_damage || seen == tree.count);
	}
	buffer_deinit(&head);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	enum value_type type = (enum value_type)fuzz_take_number(
	    &input, VALUE_SORTED_SET, VALUE_STREAM);

	memset(damages, 0, sizeof(damages));
	memset(are_lost, 0, sizeof(are_lost));
	has_damage = false;
	apply_fixture_init(&fixture, 7);
	store = fixture.map.store;
	fixture.map.store.get = get;
	for (unsigned i = 0; i < STEPS_MAX && input.size > 0; i++) {
		enum step step =
		    (enum step)fuzz_take_number(&input, 0, STEP_LAST);
		uint64_t place = step < STEP_DAMAGE
		    ? 0
		    : fuzz_take_number(&input, 0, PLACES - 1);

		if (step == STEP_LIST)
			run(fuzz_take_bytes(&input, LIST_BYTES_TAKEN));
		else if (step == STEP_FILL)
			fill(type, &input);
		else if (step == STEP_LOSE)
			are_lost[place] = true;
		if (step == STEP_DAMAGE) {
			damages[place].place =
			    (uint16_t)fuzz_take_number(&input, 0, 600);
			damages[place].change =
			    (uint8_t)fuzz_take_number(&input, 1, 255);
		}
		has_damage |= step >= STEP_DAMAGE;
		read_all(i % 2 != 0);
	}
	apply_fixture_deinit(&fixture);
	return 0;
}
