/* Random changes to streams, compared with a plain array of entries. */
#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define ENTRIES_MAX 4000

/* An entry has one field without a name; its value is this byte, so often. */
struct model_entry {
	struct stream_id id;
	uint32_t size;
};

struct trial {
	struct apply_fixture fixture;
	struct rng rng;
	struct arena memory;
	struct reply_command result;
	struct model_entry entries[ENTRIES_MAX];
	uint64_t count;
	bool is_present;
	struct stream_state state;
};

static struct trial trial;

static enum status
get_node(void *context, uint32_t number, struct slice *node, struct error *err)
{
	const struct large *large = context;
	const struct key_spaces *spaces = apply_spaces(trial.fixture.apply);
	struct large_key key = large_node_key(large->version, number);
	struct entry entry;
	struct slice place;

	if (!key_space_place(spaces, ELEMENTS_DATABASE, large_key_slice(&key),
		&trial.memory, &place) ||
	    !map_store_find(&trial.fixture.map, place,
		apply_clock_ms(trial.fixture.apply), &entry))
		return error_set(err, STATUS_CORRUPT, "no node %u", number);
	*node = entry.value;
	return STATUS_OK;
}

/* Sends a change with elements that are in its list. */
static enum group_result
send(const struct ordered_change *change)
{
	struct buffer list = {0};
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("s"),
	    .delta = ORDERED_RULES};
	enum group_result outcome;

	ordered_begin(&list, change);
	buffer_append_slice(&list, change->elements);
	command.value = buffer_slice(&list);
	CU_ASSERT_TRUE(elements_check(command.value));
	outcome = apply_fixture_one(&trial.fixture, &command, &trial.result);
	buffer_deinit(&list);
	return outcome;
}

static void
append(struct buffer *row, struct stream_id id, struct slice value)
{
	uint8_t bytes[STREAM_ID_BYTES];

	stream_id_store(bytes, id);
	ordered_add(row, VALUE_STREAM, slice_of(bytes, sizeof(bytes)), value);
}

static void
append_entry(struct buffer *row, const struct model_entry *entry)
{
	struct buffer fields = {0};

	varint_append(&fields, 0);
	varint_append(&fields, entry->size);
	for (uint32_t i = 0; i < entry->size; i++)
		buffer_append_byte(&fields, (uint8_t)entry->size);
	append(row, entry->id, buffer_slice(&fields));
	buffer_deinit(&fields);
}

/* The same things happen to the model */

static void
model_cut(uint64_t from, uint64_t count)
{
	memmove(&trial.entries[from], &trial.entries[from + count],
	    (trial.count - from - count) * sizeof(*trial.entries));
	trial.count -= count;
}

static uint64_t
model_rank(struct stream_id id)
{
	uint64_t rank = 0;

	while (rank < trial.count &&
	    stream_id_compare(trial.entries[rank].id, id) < 0)
		rank++;
	return rank;
}

static void
add(void)
{
	struct ordered_change change = {
	    .type = VALUE_STREAM, .op = ORDERED_PUT};
	struct model_entry entry = {trial.state.last, 0};
	struct buffer row = {0};
	unsigned kind = (unsigned)rng_below(&trial.rng, 4);

	if (trial.count == ENTRIES_MAX)
		return;
	entry.size = (uint32_t)rng_below(
	    &trial.rng, rng_below(&trial.rng, 50) == 0 ? 3000 : 40);
	if (kind == 0) {
		change.flags = STREAM_ANY_ID;
		entry.id = (struct stream_id){0};
		append_entry(&row, &entry);
		entry.id.ms = trial.fixture.now_ms;
		if (trial.state.last.ms >= entry.id.ms) {
			entry.id = trial.state.last;
			entry.id.number++;
		}
	} else if (kind == 1) {
		change.flags = STREAM_ANY_NUMBER;
		entry.id.number = 0;
		append_entry(&row, &entry);
		entry.id.number = trial.state.last.number + 1;
	} else {
		entry.id.ms += rng_below(&trial.rng, 2);
		entry.id.number += rng_below(&trial.rng, 3);
		append_entry(&row, &entry);
	}
	change.elements = buffer_slice(&row);
	if (stream_id_compare(entry.id, trial.state.last) <= 0) {
		CU_ASSERT_EQUAL(send(&change), GROUP_REFUSED);
		buffer_deinit(&row);
		return;
	}
	CU_ASSERT_EQUAL(send(&change), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(trial.result.old.size, STREAM_ID_BYTES);
	CU_ASSERT_EQUAL(
	    stream_id_compare(stream_id_load(trial.result.old.data), entry.id),
	    0);
	buffer_deinit(&row);
	trial.is_present = true;
	trial.state.last = entry.id;
	trial.state.added++;
	trial.entries[trial.count++] = entry;
}

static void
remove_some(void)
{
	const struct ordered_change change = {
	    .type = VALUE_STREAM, .op = ORDERED_REMOVE};
	struct ordered_change with = change;
	struct buffer row = {0};
	int64_t removed = 0;

	if (trial.count == 0)
		return;
	for (uint64_t i = rng_below(&trial.rng, 3) + 1; i > 0; i--) {
		struct stream_id id =
		    trial
			.entries[rng_below(&trial.rng, ENTRIES_MAX) %
			    (trial.count + 1) % ENTRIES_MAX]
			.id;
		uint64_t rank = model_rank(id);

		append(&row, id, SLICE_EMPTY);
		if (rank == trial.count ||
		    stream_id_compare(trial.entries[rank].id, id) != 0)
			continue;
		model_cut(rank, 1);
		removed++;
		if (stream_id_compare(id, trial.state.deleted) > 0)
			trial.state.deleted = id;
	}
	with.elements = buffer_slice(&row);
	CU_ASSERT_EQUAL(send(&with), GROUP_APPLIED);
	CU_ASSERT_EQUAL(trial.result.integer, removed);
	buffer_deinit(&row);
}

static void
cut(void)
{
	struct ordered_change change = {
	    .type = VALUE_STREAM, .op = ORDERED_CUT};
	uint64_t left =
	    trial.count - rng_below(&trial.rng, trial.count / 4 + 1);
	struct buffer row = {0};
	uint64_t removed = trial.count - left;
	bool is_rough = rng_below(&trial.rng, 2) == 0;

	if (left > 0 && rng_below(&trial.rng, 2) == 0) {
		change.flags = STREAM_BY_ID;
		append(&row, trial.entries[trial.count - left].id, SLICE_EMPTY);
	} else {
		change.flags = STREAM_BY_COUNT;
		change.first = (int64_t)left;
	}
	change.flags |= is_rough ? STREAM_ROUGHLY : 0;
	change.elements = buffer_slice(&row);
	CU_ASSERT_EQUAL(send(&change), GROUP_APPLIED);
	buffer_deinit(&row);
	CU_ASSERT_TRUE(is_rough ? trial.result.integer <= (int64_t)removed
				: trial.result.integer == (int64_t)removed);
	/* Of what is too much at most a node of Redis is left. */
	CU_ASSERT_TRUE(trial.result.integer + 100 > (int64_t)removed);
	model_cut(0, (uint64_t)trial.result.integer);
}

static void
set_last(void)
{
	struct ordered_change change = {
	    .type = VALUE_STREAM, .op = ORDERED_SET, .first = -1};
	struct stream_id id = trial.state.last;
	struct buffer row = {0};
	bool is_right;

	id.ms += rng_below(&trial.rng, 2);
	if (rng_below(&trial.rng, 4) == 0 && id.number > 0)
		id.number--;
	append(&row, id, SLICE_EMPTY);
	change.elements = buffer_slice(&row);
	is_right = trial.is_present &&
	    (trial.count == 0 ||
		stream_id_compare(id, trial.entries[trial.count - 1].id) >= 0);
	CU_ASSERT_EQUAL(
	    send(&change), is_right ? GROUP_APPLIED : GROUP_REFUSED);
	if (is_right)
		trial.state.last = id;
	buffer_deinit(&row);
}

static bool
compare(void *context, uint64_t rank, const struct element *element)
{
	const struct model_entry *entry = &trial.entries[rank];
	struct buffer row = {0};
	struct slice rest;
	struct element expected = {0};

	append_entry(&row, entry);
	rest = buffer_slice(&row);
	CU_ASSERT_TRUE_FATAL(element_take(&rest, VALUE_STREAM, &expected));
	CU_ASSERT_TRUE(slice_equal(element->member, expected.member));
	CU_ASSERT_TRUE(slice_equal(element->value, expected.value));
	buffer_deinit(&row);
	++*(uint64_t *)context;
	return true;
}

/* Whether all is there that the model has, and found by its id. */
static void
check(void)
{
	struct tree_range range = {0, trial.count, rng_below(&trial.rng, 2)};
	struct large large;
	struct tree_nodes nodes = {.context = &large, .get = get_node};
	struct packed packed;
	struct stream_state state;
	struct entry entry;
	struct tree tree;
	struct error err;
	uint64_t seen = 0;
	uint64_t rank;

	CU_ASSERT_EQUAL_FATAL(
	    apply_fixture_find(&trial.fixture, "s", &entry), trial.is_present);
	if (!trial.is_present)
		return;
	if (large_open(entry.value, &large)) {
		tree = large_tree(&large, &nodes);
	} else {
		CU_ASSERT_TRUE_FATAL(packed_open(entry.value, &packed));
		tree = tree_of_packed(&packed);
	}
	CU_ASSERT_EQUAL_FATAL(stream_count(&tree), trial.count);
	CU_ASSERT_EQUAL_FATAL(
	    stream_state_find(&tree, &state, &err), STATUS_OK);
	CU_ASSERT_EQUAL(stream_id_compare(state.last, trial.state.last), 0);
	CU_ASSERT_EQUAL(
	    stream_id_compare(state.deleted, trial.state.deleted), 0);
	CU_ASSERT_EQUAL(state.added, trial.state.added);
	CU_ASSERT_EQUAL(
	    tree_visit(&tree, &range, compare, &seen, &err), STATUS_OK);
	CU_ASSERT_EQUAL(seen, trial.count);
	for (uint64_t i = 0; i < trial.count; i += 1 + trial.count / 10) {
		CU_ASSERT_EQUAL(
		    stream_rank(&tree, trial.entries[i].id, &rank, &err),
		    STATUS_OK);
		CU_ASSERT_EQUAL(rank, i);
	}
	arena_deinit(&trial.memory);
}

static void
run(uint64_t seed, unsigned steps)
{
	trial = (struct trial){0};
	apply_fixture_init(&trial.fixture, 7);
	trial.rng = rng_seeded(seed);
	for (unsigned i = 0; i < steps; i++) {
		uint64_t kind = rng_below(&trial.rng, 100);

		trial.fixture.now_ms += rng_below(&trial.rng, 3);
		if (kind < 80 || !trial.is_present)
			add();
		else if (kind < 90)
			remove_some();
		else if (kind < 92 || (kind == 92 && trial.count > 1000))
			cut();
		else
			set_last();
		if (i % 100 == 0 || i < 200)
			check();
	}
	check();
	apply_fixture_deinit(&trial.fixture);
}

static void
streams_are_what_a_plain_array_is(void)
{
	for (unsigned i = 0; i < 10; i++)
		run(suite_seed() + i, 150);
	run(suite_seed(), 5000);
}

/* Removed entries await collection, and the others are unchanged. */
static void
a_few_of_many_become_a_new_value(void)
{
	struct ordered_change change = {
	    .type = VALUE_STREAM, .op = ORDERED_PUT};
	struct model_entry entry = {{1, 0}, 5};
	struct entry head;
	struct large before;
	struct large after;

	trial = (struct trial){0};
	apply_fixture_init(&trial.fixture, 7);
	for (unsigned i = 0; i < 20; i++) {
		struct buffer row = {0};

		for (unsigned j = 0; j < 1000; j++) {
			entry.id.number++;
			append_entry(&row, &entry);
		}
		change.elements = buffer_slice(&row);
		CU_ASSERT_EQUAL(send(&change), GROUP_APPLIED);
		buffer_deinit(&row);
	}
	CU_ASSERT_TRUE(apply_fixture_find(&trial.fixture, "s", &head) &&
	    large_open(head.value, &before));
	change = (struct ordered_change){.type = VALUE_STREAM,
	    .op = ORDERED_CUT,
	    .flags = STREAM_BY_COUNT,
	    .first = 100};
	CU_ASSERT_EQUAL(send(&change), GROUP_APPLIED);
	CU_ASSERT_EQUAL(trial.result.integer, 19900);
	CU_ASSERT_TRUE(apply_fixture_find(&trial.fixture, "s", &head) &&
	    large_open(head.value, &after));
	CU_ASSERT_NOT_EQUAL(before.version, after.version);
	trial.is_present = true;
	trial.state = (struct stream_state){.last = entry.id, .added = 20000};
	for (trial.count = 0; trial.count < 100; trial.count++) {
		trial.entries[trial.count] = entry;
		trial.entries[trial.count].id.number -= 99 - trial.count;
	}
	check();
	for (unsigned i = 0; i < 10; i++)
		add();
	check();
	apply_fixture_deinit(&trial.fixture);
}

static void
ids_have_the_order_of_their_bytes(void)
{
	struct stream_id id = {1, UINT64_MAX};
	uint8_t a[STREAM_ID_BYTES];
	uint8_t b[STREAM_ID_BYTES];

	stream_id_store(a, id);
	CU_ASSERT_TRUE(stream_id_next(&id));
	CU_ASSERT_TRUE(id.ms == 2 && id.number == 0);
	stream_id_store(b, id);
	CU_ASSERT_TRUE(memcmp(a, b, sizeof(a)) < 0);
	CU_ASSERT_TRUE(stream_id_previous(&id));
	CU_ASSERT_TRUE(id.ms == 1 && id.number == UINT64_MAX);
	id = STREAM_ID_LAST;
	CU_ASSERT_FALSE(stream_id_next(&id));
	id = (struct stream_id){0};
	CU_ASSERT_FALSE(stream_id_previous(&id));
}

static bool
is_taken(enum ordered_op op, uint32_t flags, struct slice elements)
{
	const struct ordered_change change = {
	    .type = VALUE_STREAM, .op = op, .flags = flags};
	struct buffer list = {0};
	bool is_right;

	ordered_begin(&list, &change);
	buffer_append_slice(&list, elements);
	is_right = elements_check(buffer_slice(&list));
	buffer_deinit(&list);
	return is_right;
}

static void
a_list_has_the_elements_that_it_needs(void)
{
	const struct model_entry entry = {{5, 1}, 3};
	struct buffer row = {0};
	struct buffer id = {0};

	append_entry(&row, &entry);
	append(&id, entry.id, SLICE_EMPTY);
	CU_ASSERT_TRUE(is_taken(ORDERED_PUT, 0, buffer_slice(&row)));
	CU_ASSERT_FALSE(
	    is_taken(ORDERED_PUT, STREAM_BY_ID, buffer_slice(&row)));
	CU_ASSERT_FALSE(is_taken(ORDERED_PUT, 0, buffer_slice(&id)));
	CU_ASSERT_FALSE(is_taken(ORDERED_PUT, STREAM_BY_ID, buffer_slice(&id)));
	CU_ASSERT_FALSE(is_taken(ORDERED_CUT, STREAM_BY_ID, SLICE_EMPTY));
	CU_ASSERT_FALSE(is_taken(ORDERED_CUT, 0, buffer_slice(&id)));
	CU_ASSERT_TRUE(is_taken(ORDERED_CUT, STREAM_BY_ID, buffer_slice(&id)));
	CU_ASSERT_FALSE(is_taken(ORDERED_REMOVE, 0, buffer_slice(&row)));
	buffer_append_slice(&row, buffer_slice(&id));
	CU_ASSERT_TRUE(is_taken(ORDERED_PUT, STREAM_BY_ID, buffer_slice(&row)));
	buffer_deinit(&row);
	buffer_deinit(&id);
}

/* A value sent through another protocol must be a valid stream. */
static void
a_value_that_is_none_is_refused(void)
{
	struct ordered_change change = {
	    .type = VALUE_STREAM, .op = ORDERED_REPLACE};
	const struct model_entry entries[] = {{{5, 1}, 3}, {{5, 2}, 0}};
	struct stream_state state = {.last = {5, 2}, .added = 2};
	struct buffer row = {0};
	struct buffer list = {0};

	append_entry(&row, &entries[0]);
	append_entry(&row, &entries[1]);
	CU_ASSERT_FALSE(stream_is_valid(buffer_slice(&row)));
	stream_state_append(&row, &state);
	CU_ASSERT_TRUE(stream_is_valid(buffer_slice(&row)));
	stream_state_append(&row, &state);
	CU_ASSERT_FALSE(stream_is_valid(buffer_slice(&row)));
	ordered_begin(&list, &change);
	buffer_append_slice(&list, buffer_slice(&row));
	CU_ASSERT_FALSE(elements_check(buffer_slice(&list)));
	buffer_clear(&row, SIZE_MAX);
	append_entry(&row, &entries[1]);
	append_entry(&row, &entries[0]);
	stream_state_append(&row, &state);
	CU_ASSERT_FALSE(stream_is_valid(buffer_slice(&row)));
	buffer_deinit(&row);
	buffer_deinit(&list);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(streams_are_what_a_plain_array_is),
	    SUITE_CASE(a_few_of_many_become_a_new_value),
	    SUITE_CASE(ids_have_the_order_of_their_bytes),
	    SUITE_CASE(a_list_has_the_elements_that_it_needs),
	    SUITE_CASE(a_value_that_is_none_is_refused),
	};

	return suite_run("streams", cases, SUITE_COUNT(cases), argc, argv);
}
