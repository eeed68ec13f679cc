#include "common/engine/apply/node_pool.h"

#include "common/codec/append.h"

/* The memory of a log that is kept for the next batch. */
#define KEEP_BYTES_MAX (16u << 10)

/* A buffer that an edit has outgrown gets room to spare: both of these. */
#define SPARE_BYTES 128u
#define SPARE_SHARE 8u

_Static_assert(PACKED_HEAD_BYTES_MAX <= UNDO_HEADER_BYTES &&
	UNDO_HEADER_BYTES <= NODE_UNIT_BYTES,
    "an undo record restores the header of a buffer");

struct free_buffer {
	struct free_buffer *next;
};

static void
forget_free(struct node_pool *pool)
{
	if (pool->has_free)
		memset(pool->free, 0, sizeof(pool->free));
	pool->has_free = false;
}

static void
begin_group(struct node_pool *pool)
{
	pool->epoch++;
	pool->group.log.size = 0;
	if (pool->group.mark.size_bytes != pool->memory.size_bytes)
		pool->group.mark = arena_mark(&pool->memory);
	pool->transaction_log_bytes = pool->transaction.log.size;
	pool->transaction_replaced_bytes =
	    buffer_size(&pool->transaction.replaced);
	pool->has_uncommitted_free = false;
}

static void
clear_scope(struct undo_scope *scope, size_t keep_bytes)
{
	undo_log_clear(&scope->log, keep_bytes);
	if (keep_bytes == 0)
		buffer_deinit(&scope->replaced);
	else if (scope->replaced.data != NULL)
		buffer_clear(&scope->replaced, keep_bytes);
}

void
node_pool_reset(struct node_pool *pool)
{
	forget_free(pool);
	arena_clear(&pool->memory);
	clear_scope(&pool->group, KEEP_BYTES_MAX);
	clear_scope(&pool->transaction, KEEP_BYTES_MAX);
	pool->group.mark = arena_mark(&pool->memory);
	pool->epoch = 0;
	pool->transaction_epoch = 0;
	begin_group(pool);
}

void
node_pool_deinit(struct node_pool *pool)
{
	arena_deinit(&pool->memory);
	clear_scope(&pool->group, 0);
	clear_scope(&pool->transaction, 0);
}

/* Buffers */

uint8_t *
node_pool_new(struct node_pool *pool, size_t capacity, struct node_buffer *out)
{
	size_t units = capacity / NODE_UNIT_BYTES + 1;
	uint8_t *data;

	if (units <= NODE_UNITS_MAX && pool->free[units] != NULL) {
		data = (uint8_t *)pool->free[units];
		pool->free[units] = pool->free[units]->next;
	} else {
		data = arena_new(&pool->memory, units * NODE_UNIT_BYTES);
	}
	pool->copy_count++;
	*out = (struct node_buffer){
	    data, 0, (uint32_t)(units * NODE_UNIT_BYTES), pool->epoch};
	return data;
}

void
node_pool_set(struct node_pool *pool, struct node_buffer *buffer,
    struct slice bytes, size_t spare_bytes)
{
	const struct node_buffer old = *buffer;

	if (bytes.size == 0) {
		node_pool_borrow(pool, buffer, bytes);
		return;
	}
	memcpy(node_pool_new(pool, bytes.size + spare_bytes, buffer),
	    bytes.data, bytes.size);
	buffer->size = (uint32_t)bytes.size;
	node_pool_release(pool, &old);
}

static void
add_free(struct node_pool *pool, const struct node_buffer *buffer)
{
	struct free_buffer **list =
	    &pool->free[buffer->capacity / NODE_UNIT_BYTES];
	struct free_buffer *link = (void *)(uintptr_t)buffer->data;

	link->next = *list;
	*list = link;
	pool->has_free = pool->has_uncommitted_free = true;
}

void
node_pool_release(struct node_pool *pool, const struct node_buffer *old)
{
	if (old->capacity == 0 ||
	    old->capacity > NODE_UNITS_MAX * NODE_UNIT_BYTES)
		return;
	if (old->epoch == pool->epoch)
		add_free(pool, old);
	else
		buffer_append(old->epoch < pool->transaction_epoch
			? &pool->transaction.replaced
			: &pool->group.replaced,
		    old, sizeof(*old));
}

struct slice
node_pool_rewrite(struct node_pool *pool, struct node_buffer *buffer,
    struct row_header header, const struct row_edit *edit, size_t spare_bytes)
{
	size_t size = header.size + row_edit_size(edit);
	const struct node_buffer old = *buffer;
	uint8_t *data = node_pool_new(pool, size + spare_bytes, buffer);

	row_header_store(data, header);
	row_edit_store(data + header.size, edit);
	buffer->size = (uint32_t)size;
	node_pool_release(pool, &old);
	return slice_of(data + header.size, size - header.size);
}

struct slice
node_pool_edit_copy(struct node_pool *pool, struct node_buffer *buffer,
    struct row_header header, const struct row_edit *edit)
{
	return node_pool_rewrite(pool, buffer, header, edit,
	    row_edit_size(edit) / SPARE_SHARE + SPARE_BYTES);
}

/* Groups and transactions */

static void
free_replaced(struct node_pool *pool, struct undo_scope *scope)
{
	struct slice rest = buffer_slice(&scope->replaced);
	struct node_buffer buffer;
	struct slice bytes;

	if (rest.size == 0)
		return;
	while (bytes_take(&rest, sizeof(buffer), &bytes))
		add_free(pool, memcpy(&buffer, bytes.data, sizeof(buffer)));
	buffer_clear(&scope->replaced, SIZE_MAX);
}

static void
revert(struct node_pool *pool, struct undo_scope *scope)
{
	undo_log_revert(&scope->log, 0);
	buffer_clear(&scope->replaced, SIZE_MAX);
	arena_rewind(&pool->memory, &scope->mark);
}

void
node_pool_commit(struct node_pool *pool)
{
	free_replaced(pool, &pool->group);
	begin_group(pool);
}

void
node_pool_undo(struct node_pool *pool)
{
	revert(pool, &pool->group);
	pool->transaction.log.size = pool->transaction_log_bytes;
	pool->transaction.replaced.end = pool->transaction_replaced_bytes;
	if (pool->has_uncommitted_free)
		forget_free(pool);
	begin_group(pool);
}

void
node_pool_begin_transaction(struct node_pool *pool)
{
	begin_group(pool);
	pool->transaction_epoch = pool->epoch;
	pool->transaction.mark = pool->group.mark;
}

void
node_pool_end_transaction(struct node_pool *pool)
{
	free_replaced(pool, &pool->transaction);
	pool->transaction.log.size = 0;
	pool->transaction_epoch = 0;
	begin_group(pool);
}

void
node_pool_abort_transaction(struct node_pool *pool)
{
	revert(pool, &pool->transaction);
	pool->group.mark = pool->transaction.mark;
	forget_free(pool);
	pool->transaction_epoch = 0;
	begin_group(pool);
}
