#include "workers/script/value_pool.h"

#include "common/base/arithmetic.h"

/* Classes differ by at least 16 bytes, the alignment of an arena. */
#define SHIFT_MIN 4U

/* Returns the logarithm of the distance between the classes around `size`. */
static unsigned
class_shift(size_t size)
{
	return 61U -
	    (unsigned)__builtin_clzll(u64_max(size - 1, 4U << SHIFT_MIN));
}

static void **
find_free_list(struct value_pool *pool, size_t size)
{
	size_t shift = class_shift(size);

	return &pool->free_blocks[4 * (shift - SHIFT_MIN) +
	    ((size - 1) >> shift)];
}

size_t
value_pool_block_bytes(size_t size)
{
	unsigned shift = class_shift(size);

	return (((size - 1) >> shift) + 1) << shift;
}

void *
value_pool_allocate(struct value_pool *pool, size_t size)
{
	void **list = find_free_list(pool, size);
	void *block = *list;

	if (block == NULL)
		return arena_new(&pool->memory, value_pool_block_bytes(size));
	*list = *(void **)block;
	return block;
}

void
value_pool_free(struct value_pool *pool, void *block, size_t size)
{
	void **list = find_free_list(pool, size);

	*(void **)block = *list;
	*list = block;
}

void
value_pool_deinit(struct value_pool *pool)
{
	/* Nearly every round leaves the pool unused. */
	if (pool->memory.size_bytes == 0)
		return;
	arena_deinit(&pool->memory);
	*pool = (struct value_pool){0};
}
