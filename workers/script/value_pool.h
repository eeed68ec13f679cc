/*
 * value_pool - memory for the values of a transaction that exceeds its budget.
 *
 * Only large allocations can move to a file (common/base/spill.h). So the pool
 * cuts small values from the large chunks of an arena. A freed block is reused
 * for a value of a similar size.
 */
#ifndef WORKERS_SCRIPT_VALUE_POOL_H
#define WORKERS_SCRIPT_VALUE_POOL_H

#include "common/base/arena.h"

/* Four classes for each power of two. */
#define VALUE_POOL_CLASSES (4 * 32)

/* A zeroed pool is empty. */
struct value_pool {
	struct arena memory;
	void *free_blocks[VALUE_POOL_CLASSES]; /* linked by their first bytes */
};

/* Returns the usable size of the block for a value of `size` bytes. */
size_t value_pool_block_bytes(size_t size);

/* Returns a block with undefined contents. `size` is 1 to UINT32_MAX. */
void *value_pool_allocate(struct value_pool *pool, size_t size);

/* `size` is any size that has the same value_pool_block_bytes(). */
void value_pool_free(struct value_pool *pool, void *block, size_t size);

/* Frees all blocks. The pool is then empty. */
void value_pool_deinit(struct value_pool *pool);

#endif
