/* Random changes to trees of elements, compared with plain arrays. */
#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/tree.h"
#include "common/engine/types/tree_editor.h"
#include "common/engine/types/tree_ends.h"
#include "tests/support/suite.h"

#define NODES_MAX 20000
#define ELEMENTS_MAX 5000
#define MEMBER_BYTES_MAX 3000

/* Nodes by number; what was got last is gone with the next call. */
struct store {
	struct buffer nodes[NODES_MAX];
	struct buffer borrowed;
	struct arena head; /* the root and the ends */
	size_t count;
};

static enum status
get(void *context, uint32_t number, struct slice *node, struct error *err)
{
	struct store *store = context;

	buffer_deinit(&store->borrowed);
	if (buffer_size(&store->nodes[number % NODES_MAX]) == 0)
		return error_set(err, STATUS_NOT_FOUND, "no node %u", number);
	buffer_append_slice(
	    &store->borrowed, buffer_slice(&store->nodes[number % NODES_MAX]));
	*node = buffer_slice(&store->borrowed);
	return STATUS_OK;
}

static void
put(void *context, uint32_t number, struct slice node)
{
	struct store *store = context;
	struct buffer *place = &store->nodes[number % NODES_MAX];

	store->count += buffer_size(place) == 0;
	buffer_clear(place, SIZE_MAX);
	buffer_append_slice(place, node);
}

static void
remove_node(void *context, uint32_t number)
{
	struct store *store = context;
	struct buffer *place = &store->nodes[number % NODES_MAX];

	CU_ASSERT_TRUE_FATAL(buffer_size(place) > 0);
	store->count--;
	buffer_deinit(place);
}

static enum status
hold(void *context, uint32_t number, struct slice *node, struct error *err)
{
	struct store *store = context;

	if (get(store, number, node, err) != STATUS_OK)
		return err->code;
	*node = buffer_slice(&store->nodes[number % NODES_MAX]);
	return STATUS_OK;
}

/* Overwrites the old node, so that a stale slice of it gives a wrong result. */
static struct slice
edit_node(void *context, uint32_t number, struct row_header header,
    const struct row_edit *edit)
{
	struct store *store = context;
	struct buffer *place = &store->nodes[number % NODES_MAX];
	size_t size = row_edit_size(edit);
	struct buffer node = {0};
	uint8_t *bytes = buffer_reserve(&node, header.size + size);

	CU_ASSERT_TRUE_FATAL(buffer_size(place) > 0);
	row_header_store(bytes, header);
	row_edit_store(bytes + header.size, edit);
	buffer_commit(&node, header.size + size);
	explicit_bzero(place->data, buffer_size(place));
	buffer_deinit(place);
	*place = node;
	return slice_of(bytes + header.size, size);
}

static struct slice
edit_row(void *context, enum tree_row row, const struct row_edit *edit)
{
	struct store *store = context;

	return row_edit_copy(edit, &store->head);
}

static const struct tree_editor editor = {hold, edit_node, edit_row};

/* The same elements in an array, each in memory of its own. */
struct model {
	struct element elements[ELEMENTS_MAX];
	uint64_t count;
};

struct trial {
	struct store store;
	struct tree_nodes nodes;
	struct tree tree;
	struct model model;
	struct arena elements;
	struct rng rng;
	uint64_t removed;
};

static struct element
random_element(struct trial *trial)
{
	size_t size = rng_below(&trial->rng, 100) == 0
	    ? rng_below(&trial->rng, MEMBER_BYTES_MAX)
	    : rng_below(&trial->rng, 40);
	uint8_t bytes[MEMBER_BYTES_MAX];
	uint8_t score[SCORE_BYTES];

	/* Long members that begin alike. */
	memset(bytes, 'a', size);
	for (size_t i = size < 8 ? 0 : size - 8; i < size; i++)
		bytes[i] = (uint8_t)('a' + rng_below(&trial->rng, 26));
	score_store(score, (double)rng_below(&trial->rng, 50) - 25);
	return (struct element){
	    arena_dup(&trial->elements, slice_of(bytes, size)),
	    trial->tree.type == VALUE_SORTED_SET
		? arena_dup(&trial->elements, slice_of(score, sizeof(score)))
		: SLICE_EMPTY};
}

static void
count_removed(void *context, struct slice elements)
{
	struct trial *trial = context;
	struct element element;

	while (elements.size > 0) {
		CU_ASSERT_TRUE_FATAL(
		    element_take(&elements, trial->tree.type, &element));
		trial->removed++;
	}
}

/* Copies the tree's head, which must outlive the memory of the change. */
static void
keep_head(struct trial *trial)
{
	struct tree *tree = &trial->tree;
	struct arena old = trial->store.head;

	trial->store.head = (struct arena){0};
	tree->root = arena_dup(&trial->store.head, tree->root);
	tree->first.row = arena_dup(&trial->store.head, tree->first.row);
	tree->last.row = arena_dup(&trial->store.head, tree->last.row);
	arena_deinit(&old);
}

/* Does the same to both; what is inserted is put in a row. */
static void
splice(struct trial *trial, uint64_t from, uint64_t removed, bool goes_right,
    const struct element *inserted, uint32_t count)
{
	struct model *model = &trial->model;
	struct arena memory = {0};
	struct buffer row = {0};
	struct error err;
	struct tree_splice splice = {.from = from,
	    .removed = removed,
	    .goes_right = goes_right,
	    .on_removed = count_removed,
	    .context = trial};

	for (uint32_t i = 0; i < count; i++) {
		size_t size = element_size(trial->tree.type, &inserted[i]);

		(void)element_store(
		    buffer_reserve(&row, size), trial->tree.type, &inserted[i]);
		buffer_commit(&row, size);
	}
	splice.inserted = buffer_slice(&row);
	trial->removed = 0;
	CU_ASSERT_EQUAL_FATAL(
	    (trial->tree.type == VALUE_LIST ? tree_ends_splice : tree_splice)(
		&trial->tree, &splice, &memory, &err),
	    STATUS_OK);
	CU_ASSERT_EQUAL_FATAL(trial->removed, removed);
	buffer_deinit(&row);
	keep_head(trial);
	arena_deinit(&memory);
	memmove(&model->elements[from + count],
	    &model->elements[from + removed],
	    (model->count - from - removed) * sizeof(struct element));
	if (count > 0)
		memcpy(&model->elements[from], inserted,
		    count * sizeof(struct element));
	model->count += count - removed;
}

struct check {
	struct trial *trial;
	uint64_t next; /* rank */
	bool is_backwards;
	uint64_t left;
};

static bool
check_element(void *context, uint64_t rank, const struct element *element)
{
	struct check *check = context;
	const struct element *expected = &check->trial->model.elements[rank];

	CU_ASSERT_EQUAL_FATAL(rank, check->next);
	CU_ASSERT_TRUE_FATAL(slice_equal(element->member, expected->member) &&
	    slice_equal(element->value, expected->value));
	check->next += check->is_backwards ? UINT64_MAX : 1;
	return --check->left > 0;
}

static void
check_range(struct trial *trial, uint64_t from, uint64_t end, bool is_backwards)
{
	struct check check = {.trial = trial,
	    .next = is_backwards ? end - 1 : from,
	    .is_backwards = is_backwards,
	    .left = end - from};
	const struct tree_range range = {from, end, is_backwards};
	struct error err;

	CU_ASSERT_EQUAL_FATAL(
	    tree_visit(&trial->tree, &range, check_element, &check, &err),
	    STATUS_OK);
	CU_ASSERT_EQUAL_FATAL(check.left, 0);
}

static void
check_all(struct trial *trial)
{
	uint64_t count = trial->model.count;
	uint64_t from;
	struct element element;
	struct error err;

	CU_ASSERT_EQUAL_FATAL(trial->tree.count, count);
	if (count == 0) {
		CU_ASSERT_EQUAL_FATAL(trial->store.count, 0);
		return;
	}
	from = rng_below(&trial->rng, count);
	CU_ASSERT_EQUAL_FATAL(
	    tree_at(&trial->tree, from, &element, &err), STATUS_OK);
	CU_ASSERT_TRUE_FATAL(
	    slice_equal(element.member, trial->model.elements[from].member));
	for (int i = 0; i < 2; i++) {
		check_range(trial, 0, count, i == 0);
		check_range(trial, from,
		    from + 1 + rng_below(&trial->rng, count - from), i == 0);
	}
}

static void
trial_init(struct trial *trial, enum value_type type, uint64_t number)
{
	trial->nodes =
	    (struct tree_nodes){&trial->store, get, put, remove_node};
	trial->tree = (struct tree){
	    .type = type, .nodes = &trial->nodes, .editor = &editor};
	trial->rng = rng_seeded(suite_seed() + number);
}

static void
trial_end(struct trial *trial)
{
	splice(trial, 0, trial->model.count, false, NULL, 0);
	CU_ASSERT_EQUAL_FATAL(trial->store.count, 0);
	buffer_deinit(&trial->store.borrowed);
	arena_deinit(&trial->store.head);
	arena_deinit(&trial->elements);
	mem_free(trial);
}

/* Pushes, pops, and changes anywhere, few or many at once. */
static void
change_list(struct trial *trial)
{
	uint64_t count = trial->model.count;
	struct element inserted[300];
	uint64_t from = rng_below(&trial->rng, count + 1);
	uint64_t removed = rng_below(&trial->rng, 20) == 0
	    ? rng_below(&trial->rng, count - from + 1)
	    : rng_below(&trial->rng, 2);
	uint32_t more = (uint32_t)(rng_below(&trial->rng, 10) == 0
		? rng_below(&trial->rng, 300)
		: rng_below(&trial->rng, 3));

	if (rng_below(&trial->rng, 2) == 0)
		from = rng_below(&trial->rng, 2) * count;
	if (removed > count - from)
		removed = count - from;
	if (count + more - removed > ELEMENTS_MAX)
		more = 0;
	for (uint32_t i = 0; i < more; i++)
		inserted[i] = random_element(trial);
	splice(trial, from, removed, rng_below(&trial->rng, 2) == 0, inserted,
	    more);
}

static void
a_list_is_as_an_array(void)
{
	for (uint64_t number = 0; number < 20; number++) {
		struct trial *trial = mem_new(sizeof(*trial));

		trial_init(trial, VALUE_LIST, number);
		for (int i = 0; i < 1500; i++) {
			change_list(trial);
			if (i % 10 == 0)
				check_all(trial);
		}
		check_all(trial);
		trial_end(trial);
	}
}

/* Where an element is, or would be, in the array. */
static uint64_t
model_find(const struct model *model, const struct element *wanted)
{
	uint64_t rank = 0;

	while (rank < model->count &&
	    sorted_set_compare(&model->elements[rank], wanted) < 0)
		rank++;
	return rank;
}

static void
change_sorted_set(struct trial *trial, bool grows)
{
	const struct model *model = &trial->model;
	struct element wanted = random_element(trial);
	uint64_t rank = model_find(model, &wanted);
	struct tree_position place;
	struct error err;
	bool is_there;

	if (!grows && model->count > 0 && rng_below(&trial->rng, 4) > 0) {
		rank = rng_below(&trial->rng, model->count);
		wanted = model->elements[rank];
	}
	is_there = rank < model->count &&
	    sorted_set_compare(&model->elements[rank], &wanted) == 0;
	CU_ASSERT_EQUAL_FATAL(
	    tree_find(&trial->tree,
		&(struct tree_target){wanted, TREE_BY_BOTH, !is_there}, &place,
		&err),
	    STATUS_OK);
	CU_ASSERT_EQUAL_FATAL(place.rank, rank);
	if (is_there)
		splice(trial, rank, 1, false, NULL, 0);
	else if (model->count < ELEMENTS_MAX)
		splice(trial, rank, 0, place.rank == place.first, &wanted, 1);
	if (rng_below(&trial->rng, 100) == 0)
		splice(trial, rank,
		    rng_below(&trial->rng, (model->count - rank) / 2 + 1),
		    false, NULL, 0);
}

static void
a_sorted_set_finds_by_order(void)
{
	for (uint64_t number = 0; number < 10; number++) {
		struct trial *trial = mem_new(sizeof(*trial));

		trial_init(trial, VALUE_SORTED_SET, number);
		for (int i = 0; i < 8000; i++) {
			change_sorted_set(trial, i / 2000 % 2 == 0);
			if (i % 100 == 0)
				check_all(trial);
		}
		check_all(trial);
		trial_end(trial);
	}
}

/* Pushing and popping at the ends keeps all but two leaves full. */
static void
a_queue_has_full_nodes(void)
{
	for (int end = 0; end < 2; end++) {
		struct trial *trial = mem_new(sizeof(*trial));
		struct element element = {
		    slice_of_string("0123456789"), SLICE_EMPTY};

		trial_init(trial, VALUE_LIST, 0);
		for (int i = 0; i < 5000; i++) {
			uint64_t count = trial->model.count;

			splice(
			    trial, end == 0 ? 0 : count, 0, false, &element, 1);
			if (count < 4000)
				continue;
			splice(trial, end == 0 ? count : 0, 1, false, NULL, 0);
		}
		check_all(trial);
		/* 46 elements to a leaf, and 3 nodes above them or so. */
		CU_ASSERT_TRUE(trial->store.count <= 4000 / 46 + 5);
		trial_end(trial);
	}
}

/* Node numbers wrap around after 2^31, and skip those in use. */
static void
numbers_go_round(void)
{
	struct trial *trial = mem_new(sizeof(*trial));

	trial_init(trial, VALUE_LIST, 0);
	for (int i = 0; i < 2000; i++) {
		if (i == 500)
			trial->tree.next = TREE_NODES_MAX;
		change_list(trial);
		check_all(trial);
	}
	CU_ASSERT_TRUE(trial->tree.next > TREE_NODES_MAX);
	trial_end(trial);
}

static void
a_damaged_tree_is_told(void)
{
	struct trial *trial = mem_new(sizeof(*trial));
	const struct tree_range all = {0, 3000, false};
	struct check check = {.trial = trial, .left = 3000};
	struct element elements[200];
	struct element element;
	struct error err;

	trial_init(trial, VALUE_LIST, 0);
	while (trial->model.count < 3000) {
		for (int i = 0; i < 200; i++)
			elements[i] = random_element(trial);
		splice(trial, 0, 0, false, elements, 200);
	}
	for (uint32_t i = 0; i < NODES_MAX; i++)
		if (buffer_size(&trial->store.nodes[i]) > 0)
			trial->store.nodes[i].data[0] ^= 0x80;
	CU_ASSERT_EQUAL(
	    tree_at(&trial->tree, 1500, &element, &err), STATUS_CORRUPT);
	CU_ASSERT_EQUAL(
	    tree_visit(&trial->tree, &all, check_element, &check, &err),
	    STATUS_CORRUPT);
	for (uint32_t i = 0; i < NODES_MAX; i++)
		if (buffer_size(&trial->store.nodes[i]) > 0)
			trial->store.nodes[i].data[0] ^= 0x80;
	trial_end(trial);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_list_is_as_an_array),
	    SUITE_CASE(a_sorted_set_finds_by_order),
	    SUITE_CASE(a_queue_has_full_nodes),
	    SUITE_CASE(numbers_go_round),
	    SUITE_CASE(a_damaged_tree_is_told),
	};

	return suite_run("tree", cases, SUITE_COUNT(cases), argc, argv);
}
