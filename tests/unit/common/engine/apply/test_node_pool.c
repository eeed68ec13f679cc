/* Buffers that are edited in place are restored exactly, in bounded memory. */
#include <stdio.h>

#include "common/base/rng.h"
#include "common/engine/apply/node_pool.h"
#include "tests/support/suite.h"

#define SEED 1
#define NODES 6u
#define ROW_BYTES_MAX 700u
#define EDIT_BYTES_MAX 90u

struct node {
	struct node_buffer buffer;
	uint32_t epoch;
};

/* What the nodes must contain. */
struct model {
	uint8_t rows[NODES][ROW_BYTES_MAX];
	size_t sizes[NODES];
	struct row_header headers[NODES];
};

static struct node_pool pool;
static struct node nodes[NODES];
static struct model model;
static struct rng rng;

static void
set_up(void)
{
	pool = (struct node_pool){0};
	node_pool_reset(&pool);
	memset(nodes, 0, sizeof(nodes));
	memset(&model, 0, sizeof(model));
	rng.state = SEED;
}

static void
edit(size_t number, size_t offset, size_t removed, size_t inserted)
{
	struct node *node = &nodes[number];
	size_t size = model.sizes[number];
	uint8_t bytes[EDIT_BYTES_MAX];
	uint8_t row[ROW_BYTES_MAX];
	struct row_edit change = {slice_of(model.rows[number], size), offset,
	    removed, slice_of(bytes, inserted)};

	for (size_t i = 0; i < inserted; i++)
		bytes[i] = (uint8_t)rng_next(&rng);
	row_edit_store(row, &change);
	model.sizes[number] = row_edit_size(&change);
	memcpy(model.rows[number], row, model.sizes[number]);
	if (size > 0)
		change.row.data = node->buffer.data + node->buffer.size - size;
	/* The header grows by a byte at 128. */
	model.headers[number] =
	    row_header_packed(VALUE_SET, 1 + (uint32_t)model.sizes[number] / 3);
	node_pool_save(&pool, node, sizeof(*node), &node->epoch);
	(void)node_pool_edit(
	    &pool, &node->buffer, model.headers[number], &change);
}

static void
edit_randomly(void)
{
	size_t number = rng_below(&rng, NODES);
	size_t size = model.sizes[number];
	size_t offset = rng_below(&rng, size + 1);
	size_t removed = rng_below(&rng, size - offset + 1) % EDIT_BYTES_MAX;

	edit(number, offset, removed,
	    rng_below(&rng, ROW_BYTES_MAX - size + 1) % EDIT_BYTES_MAX);
}

static void
check_nodes(void)
{
	for (size_t i = 0; i < NODES; i++) {
		const struct row_header *header = &model.headers[i];
		struct slice row = node_buffer_slice(&nodes[i].buffer);
		uint8_t bytes[PACKED_HEAD_BYTES_MAX];
		struct slice front = {0};

		row_header_store(bytes, *header);
		CU_ASSERT_FATAL(bytes_take(&row, header->size, &front));
		CU_ASSERT_FATAL(
		    slice_equal(front, slice_of(bytes, header->size)));
		CU_ASSERT_FATAL(
		    slice_equal(row, slice_of(model.rows[i], model.sizes[i])));
	}
}

static void
run_group(void)
{
	const struct model before = model;
	/* A few groups fill their log. */
	uint64_t count = rng_below(&rng, 50) == 0 ? 3000 : rng_below(&rng, 9);

	for (; count > 0; count--)
		edit_randomly();
	check_nodes();
	if (rng_below(&rng, 3) == 0) {
		node_pool_undo(&pool);
		model = before;
	} else {
		node_pool_commit(&pool);
	}
	check_nodes();
}

static void
run_transaction(void)
{
	const struct model before = model;

	node_pool_begin_transaction(&pool);
	for (uint64_t count = rng_below(&rng, 6); count > 0; count--)
		run_group();
	if (rng_below(&rng, 2) == 0) {
		node_pool_abort_transaction(&pool);
		model = before;
	} else {
		node_pool_end_transaction(&pool);
	}
	check_nodes();
}

static void
failed_groups_and_transactions_are_undone(void)
{
	set_up();
	printf("seed %d\n", SEED);
	for (int i = 0; i < 1000; i++) {
		run_group();
		run_transaction();
	}
	node_pool_deinit(&pool);
}

static void
set_up_one_node(void)
{
	set_up();
	edit(0, 0, 0, EDIT_BYTES_MAX);
	node_pool_commit(&pool);
}

static void
edits_that_fit_copy_nothing(void)
{
	set_up_one_node();
	for (size_t i = 0; i < 1000; i++) {
		edit(0, i % 50, i % 2 * 10, 10 - i % 2 * 10);
		node_pool_commit(&pool);
	}
	check_nodes();
	CU_ASSERT_EQUAL(pool.copy_count, 1);
	node_pool_deinit(&pool);
}

static void
the_log_of_a_long_group_is_bounded(void)
{
	set_up_one_node();
	for (int i = 0; i < 100000; i++)
		edit(0, 5, 4, 4);
	CU_ASSERT(pool.group.log.capacity < 256 << 10);
	CU_ASSERT_EQUAL(pool.copy_count, 2);
	node_pool_deinit(&pool);
}

static void
a_long_transaction_copies_a_node_once(void)
{
	set_up_one_node();
	node_pool_begin_transaction(&pool);
	for (int i = 0; i < 10000; i++) {
		edit(0, 5, 4, 4);
		node_pool_commit(&pool);
	}
	CU_ASSERT(
	    pool.group.log.capacity + pool.transaction.log.capacity < 16 << 10);
	CU_ASSERT_EQUAL(pool.copy_count, 2);
	node_pool_deinit(&pool);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(failed_groups_and_transactions_are_undone),
	    SUITE_CASE(edits_that_fit_copy_nothing),
	    SUITE_CASE(the_log_of_a_long_group_is_bounded),
	    SUITE_CASE(a_long_transaction_copies_a_node_once),
	};

	return suite_run("node_pool", cases, SUITE_COUNT(cases), argc, argv);
}
