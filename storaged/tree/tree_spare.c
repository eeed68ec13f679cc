/* Provides the tree's next memtables, in new or reused files. */
#include "storaged/tree/tree_private.h"

#include "common/base/arithmetic.h"
#include "common/base/memory_budget.h"
#include "common/engine/lsm/view/memtable_place.h"
#include "common/engine/apply/apply.h"
#include "storaged/options/shard_config.h"

static struct memtable_options
describe_memtable(const struct tree *tree, uint64_t number)
{
	return (struct memtable_options){
	    .number = number,
	    .store_id = tree->config->options.store_id,
	    .shard = tree->config->options.shard,
	    .first_sequence = 1,
	    .capacity_bytes = tree->memtable_bytes,
	};
}

/* A memtable does not grow if others have filled the runtime directory. */
static enum status
create_memtable(const struct tree *tree, struct memtable_options *options,
    size_t needed_bytes, struct memtable_writer **out, struct error *err)
{
	const struct shard_config *config = tree->config;
	size_t least = u64_max(needed_bytes, config->options.memtable_bytes);
	struct memtable_place place = {
	    .fs = config->options.fs,
	    .runtime = config->runtime_directory,
	    .disk = config->directory,
	    .prefers_disk = needed_bytes > config->options.memtable_bytes &&
		needed_bytes > memory_budget(BUDGET_BATCH_MEMTABLE, SIZE_MAX),
	};

	if (options->capacity_bytes > least &&
	    !memtable_place_fits(&place, 2 * options->capacity_bytes))
		options->capacity_bytes = least;
	return memtable_place_create(&place, options, out, err);
}

enum status
tree_make_memtable(struct tree *tree, uint64_t number, uint64_t first_sequence,
    const struct apply_need *need, struct memtable_writer **out,
    struct error *err)
{
	struct memtable_options options = describe_memtable(tree, number);
	size_t needed =
	    memtable_capacity_for(need->entries, need->bytes, need->ranges);

	options.first_sequence = first_sequence;
	if (needed > options.capacity_bytes) {
		options.capacity_bytes = needed;
		memtable_pool_clear(&tree->pool);
	}
	*out = memtable_pool_reuse(&tree->pool, &options);
	return *out != NULL ? STATUS_OK
			    : create_memtable(tree, &options, needed, out, err);
}

bool
tree_wants_spare(const struct tree *tree)
{
	return tree->spare == NULL;
}

enum status
tree_make_spare(
    struct tree *tree, struct memtable_writer **out, struct error *err)
{
	struct memtable_options options =
	    describe_memtable(tree, atomic_fetch_add(&tree->next_number, 1));

	return create_memtable(tree, &options, 0, out, err);
}

void
tree_give_spare(struct tree *tree, struct memtable_writer *spare)
{
	/*
	 * Numbers tell which memtable is newer: one that was numbered before
	 * the active memtable cannot follow it. Two others may have been made
	 * in the meantime, for batches that could not wait.
	 */
	if (tree->spare != NULL ||
	    (tree->active != NULL &&
		memtable_writer_number(spare) <
		    memtable_writer_number(tree->active)))
		memtable_pool_add(&tree->pool, spare);
	else
		tree->spare = spare;
}

bool
tree_reuse_spare(struct tree *tree)
{
	struct memtable_options options;

	if (tree->spare != NULL || tree->pool.count == 0)
		return false;
	options =
	    describe_memtable(tree, atomic_fetch_add(&tree->next_number, 1));
	tree->spare = memtable_pool_reuse(&tree->pool, &options);
	return tree->spare != NULL;
}

/* Returns true if the spare has that size, and the plan a smaller one. */
static bool
is_spare_over(const struct tree *tree, size_t bytes)
{
	return tree->spare != NULL && tree->memtable_bytes < bytes &&
	    memtable_writer_has_capacity(tree->spare, bytes);
}

void
tree_plan_recycling(struct tree *tree, bool recycles)
{
	tree->recycles = recycles;
}

void
tree_plan_memtables(struct tree *tree, size_t bytes, size_t kept_count)
{
	tree->memtable_bytes = bytes;
	memtable_pool_limit(&tree->pool, bytes, kept_count);
	if (is_spare_over(tree, tree->config->options.grown_memtable_bytes) ||
	    is_spare_over(tree, tree->config->large_memtable_bytes)) {
		memtable_pool_add(&tree->pool, tree->spare);
		tree->spare = NULL;
	}
}
