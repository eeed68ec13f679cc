/*
 * Golden files of ordered values: a batch that changes them in every way, the
 * applied state after it, and all entries. Replicas must have identical nodes,
 * and every release must apply the batch identically. GOLDEN_WRITE=1 rewrites
 * the files.
 */
#include <stdio.h>

#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/stream.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

/* A change, with elements that are numbered. */
struct row {
	const char *key;
	enum ordered_op op;
	uint32_t flags;
	int64_t first;
	int64_t second;
	unsigned from;
	unsigned end;
};

static const struct row lists[] = {
    {"small", ORDERED_PUT, LIST_RIGHT, 0, 0, 0, 9},
    {"small", ORDERED_PUT, 0, 0, 0, 9, 12},
    {"small", ORDERED_SET, 0, -1, 0, 20, 21},
    {"small", ORDERED_INSERT, LIST_RIGHT, 0, 0, 3, 5},
    {"small", ORDERED_REMOVE, 0, 0, 0, 4, 5},
    {"small", ORDERED_SET, 0, 99, 0, 1, 2}, /* refused */
    {"l", ORDERED_PUT, LIST_RIGHT, 0, 0, 0, 2000},
    {"l", ORDERED_PUT, 0, 0, 0, 3000, 3300},
    {"l", ORDERED_INSERT, 0, 0, 0, 1000, 1002},
    {"l", ORDERED_SET, 0, 700, 0, 5000, 5001},
    {"l", ORDERED_REMOVE, 0, -2, 0, 1001, 1002},
    {"l", ORDERED_TAKE, TAKE_LAST, 150, 0, 0, 0},
    {"l", ORDERED_TAKE, TAKE_TO_RIGHT, 1, 0, 0, 0},
    {"l", ORDERED_CUT, 0, 40, -400, 0, 0},
    {"l", ORDERED_PUT, LIST_RIGHT | LIST_IF_PRESENT, 0, 0, 6000, 6200},
    {"shrunk", ORDERED_PUT, LIST_RIGHT, 0, 0, 0, 500},
    {"shrunk", ORDERED_CUT, 0, 3, 7, 0, 0},
    {"replaced", ORDERED_PUT, LIST_RIGHT, 0, 0, 0, 400},
    {"replaced", ORDERED_REPLACE, 0, 0, 0, 0, 450},
    {"gone", ORDERED_PUT, LIST_RIGHT, 0, 0, 0, 400},
    {"gone", ORDERED_CUT, 0, 1, 0, 0, 0},
};

static const struct row sorted_sets[] = {
    {"small", ORDERED_PUT, 0, 0, 0, 0, 12},
    {"small", ORDERED_PUT, ZSET_ADD, 0, 0, 3, 4},
    {"small", ORDERED_REMOVE, 0, 0, 0, 5, 8},
    {"small", ORDERED_TAKE, TAKE_LAST, 1, 0, 0, 0},
    {"z", ORDERED_PUT, 0, 0, 0, 0, 1500},
    {"z", ORDERED_PUT, ZSET_IF_PRESENT | ZSET_ADD, 0, 0, 700, 701},
    {"z", ORDERED_PUT, ZSET_IF_ABSENT | ZSET_COUNT_CHANGED, 0, 0, 1400, 1700},
    {"z", ORDERED_REMOVE, 0, 0, 0, 100, 400},
    {"z", ORDERED_TAKE, 0, 90, 0, 0, 0},
    {"z", ORDERED_TAKE, TAKE_LAST, 50, 0, 0, 0},
    {"z", ORDERED_CUT, 0, 200, 300, 0, 0},
    {"z", ORDERED_CUT, ZSET_BY_SCORE | ZSET_WITHOUT_LAST, 0, 0, 3, 5},
    {"shrunk", ORDERED_PUT, 0, 0, 0, 0, 500},
    {"shrunk", ORDERED_CUT, 0, 4, -1, 0, 0},
    {"replaced", ORDERED_PUT, 0, 0, 0, 0, 400},
    {"replaced", ORDERED_REPLACE, 0, 0, 0, 0, 450},
    {"gone", ORDERED_PUT, 0, 0, 0, 0, 400},
    {"gone", ORDERED_CUT, 0, 0, -1, 0, 0},
};

static const struct row streams[] = {
    {"small", ORDERED_PUT, 0, 0, 0, 1, 5},
    {"small", ORDERED_REMOVE, 0, 0, 0, 2, 3},
    {"small", ORDERED_PUT, 0, 0, 0, 1, 2}, /* refused */
    {"x", ORDERED_PUT, 0, 0, 0, 1, 1500},
    {"x", ORDERED_REMOVE, 0, 0, 0, 700, 760},
    {"x", ORDERED_CUT, STREAM_BY_COUNT, 900, 0, 0, 0},
    {"x", ORDERED_CUT, STREAM_BY_COUNT | STREAM_ROUGHLY, 500, 0, 0, 0},
    {"x", ORDERED_PUT, STREAM_BY_COUNT, 450, 0, 1500, 1510},
    {"x", ORDERED_CUT, STREAM_BY_ID, 0, 0, 1200, 1201},
    {"x", ORDERED_SET, 0, 5000, 0, 9000, 9001},
    {"empty", ORDERED_PUT, 0, 0, 0, 1, 400},
    {"empty", ORDERED_CUT, STREAM_BY_COUNT, 0, 0, 0, 0},
};

static void
add_element(const struct row *row, enum value_type type, unsigned number,
    struct buffer *list)
{
	bool has_fields = row->op == ORDERED_PUT;
	uint8_t id[STREAM_ID_BYTES];
	uint8_t score[SCORE_BYTES];
	char text[48];
	int size = snprintf(text, sizeof(text), "element %u%.*s", number,
	    (int)(number % 23), "......................");

	if (type != VALUE_STREAM) {
		score_store(score, number * 7 % 50 / 4.0);
		ordered_add(list, type, slice_of(text, (size_t)size),
		    slice_of(score, sizeof(score)));
		return;
	}
	/* A field of one byte, whose value has ten. */
	memmove(text + 3, text, 10);
	memcpy(text, "\1f\12", 3);
	stream_id_store(id, (struct stream_id){number, number % 3});
	ordered_add(list, type, slice_of(id, sizeof(id)),
	    has_fields ? slice_of(text, 13) : SLICE_EMPTY);
}

static void
add_row(
    struct apply_fixture *fixture, const struct row *row, enum value_type type)
{
	const struct ordered_change change = {.type = type,
	    .op = row->op,
	    .flags = row->flags,
	    .first = row->first,
	    .second = row->second};
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string(row->key),
	    .delta = ORDERED_RULES};
	struct buffer list = {0};

	ordered_begin(&list, &change);
	for (unsigned i = row->from; i < row->end; i++)
		add_element(row, type, i, &list);
	command.value = buffer_slice(&list);
	CU_ASSERT_TRUE_FATAL(elements_check(command.value));
	apply_fixture_add_group(fixture, &command);
	buffer_deinit(&list);
}

/* Applies all as one batch, and compares what there is then. */
static void
compare(const struct row *rows, size_t count, enum value_type type,
    const char *const names[3])
{
	struct apply_fixture fixture;
	struct buffer state = {0};
	struct buffer entries = {0};

	apply_fixture_init(&fixture, 7);
	for (size_t i = 0; i < count; i++)
		add_row(&fixture, &rows[i], type);
	apply_fixture_send(&fixture);
	golden_compare(names[0], buffer_slice(&fixture.batch_bytes));
	apply_encode(fixture.apply, &state);
	golden_compare(names[1], buffer_slice(&state));
	map_store_dump(&fixture.map, fixture.now_ms, &entries);
	golden_compare(names[2], buffer_slice(&entries));
	buffer_deinit(&state);
	buffer_deinit(&entries);
	apply_fixture_deinit(&fixture);
}

static void
lists_have_the_same_nodes(void)
{
	static const char *const names[] = {
	    "batch-lists", "applied-state-lists", "entries-lists"};

	compare(lists, SUITE_COUNT(lists), VALUE_LIST, names);
}

static void
sorted_sets_have_the_same_nodes_and_hashes(void)
{
	static const char *const names[] = {"batch-sorted-sets",
	    "applied-state-sorted-sets", "entries-sorted-sets"};

	compare(sorted_sets, SUITE_COUNT(sorted_sets), VALUE_SORTED_SET, names);
}

static void
streams_have_the_same_nodes(void)
{
	static const char *const names[] = {
	    "batch-streams", "applied-state-streams", "entries-streams"};

	compare(streams, SUITE_COUNT(streams), VALUE_STREAM, names);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(lists_have_the_same_nodes),
	    SUITE_CASE(sorted_sets_have_the_same_nodes_and_hashes),
	    SUITE_CASE(streams_have_the_same_nodes),
	};

	return suite_run(
	    "golden_ordered", cases, SUITE_COUNT(cases), argc, argv);
}
