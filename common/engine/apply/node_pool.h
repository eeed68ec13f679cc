/*
 * node_pool - the memory of a write set: buffers that are edited in place, and
 * the undo logs that restore them when a group or a transaction fails.
 *
 * Private to common/engine/apply. Each group has its own epoch. How a buffer is
 * edited depends on the epoch in which it was allocated:
 *
 *   in this group             in place; an undo discards the buffer
 *   before this transaction   as a copy, so that an abort finds it unchanged
 *   otherwise                 in place, with a record in the group's log
 *
 * So the group's log is emptied after each group, and the transaction's log has
 * each structure only once.
 *
 * Ownership  A replaced buffer is reused as soon as no undo can need it. An
 *            undo frees all memory that was taken since the last commit.
 */
#ifndef COMMON_ENGINE_APPLY_NODE_POOL_H
#define COMMON_ENGINE_APPLY_NODE_POOL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena_mark.h"
#include "common/base/buffer.h"
#include "common/engine/types/row_edit.h"
#include "common/engine/apply/undo_log.h"

/* A buffer is reused if it has at most this many units. */
#define NODE_UNIT_BYTES 64u
#define NODE_UNITS_MAX 48u

/*
 * A group whose log is this large edits copies, which need no records. So the
 * log does not grow with the number of edits of a node.
 */
#define GROUP_LOG_BYTES_MAX (64u << 10)

struct node_buffer {
	const uint8_t *data;
	uint32_t size;
	uint32_t capacity; /* 0: the bytes are immutable, and not the pool's */
	uint32_t epoch;
};

/* What reverts a group or a transaction. */
struct undo_scope {
	struct undo_log log;
	struct buffer replaced; /* struct node_buffer each; freed at its end */
	struct arena_mark mark;
};

struct free_buffer;

/* A zeroed pool needs node_pool_reset(). */
struct node_pool {
	struct arena memory;
	uint32_t epoch;
	uint32_t transaction_epoch; /* its first; 0: there is none */
	struct undo_scope group;
	struct undo_scope transaction;
	/* Of the transaction's scope, at the start of the group. */
	size_t transaction_log_bytes;
	size_t transaction_replaced_bytes;
	bool has_free; /* `free` may have buffers */
	bool has_uncommitted_free; /* an undo may free their memory */
	struct free_buffer *free[NODE_UNITS_MAX + 1]; /* by units */
	uint64_t copy_count; /* of buffers that were filled, ever */
};

void node_pool_reset(struct node_pool *pool);
void node_pool_deinit(struct node_pool *pool);

static inline struct slice
node_buffer_slice(const struct node_buffer *buffer)
{
	return slice_of(buffer->data, buffer->size);
}

/* Gives up a buffer, which the caller then overwrites. */
void node_pool_release(struct node_pool *pool, const struct node_buffer *old);

/* Makes *out an empty buffer, and returns its bytes. */
uint8_t *
node_pool_new(struct node_pool *pool, size_t capacity, struct node_buffer *out);

/* Replaces the buffer by a copy of `bytes` with room for `spare_bytes` more. */
void node_pool_set(struct node_pool *pool, struct node_buffer *buffer,
    struct slice bytes, size_t spare_bytes);

/* Replaces the buffer by immutable bytes, which it borrows. */
static inline void
node_pool_borrow(
    struct node_pool *pool, struct node_buffer *buffer, struct slice bytes)
{
	if (buffer->capacity > 0)
		node_pool_release(pool, buffer);
	buffer->data = bytes.data;
	buffer->size = (uint32_t)bytes.size;
	buffer->capacity = 0;
}

/* Replaces the buffer by an edited copy with room for `spare_bytes` more. */
struct slice
node_pool_rewrite(struct node_pool *pool, struct node_buffer *buffer,
    struct row_header header, const struct row_edit *edit, size_t spare_bytes);

/* The part of node_pool_edit() that makes a copy, with room to grow. */
struct slice
node_pool_edit_copy(struct node_pool *pool, struct node_buffer *buffer,
    struct row_header header, const struct row_edit *edit);

/*
 * Gives the buffer the header and the edited row, and returns that row. The
 * edit is done in place if its row is the buffer's own. The structure that
 * contains `buffer` must have been saved.
 */
static inline __attribute__((always_inline)) struct slice
node_pool_edit(struct node_pool *pool, struct node_buffer *buffer,
    struct row_header header, const struct row_edit *edit)
{
	uint8_t *const data = (uint8_t *)(uintptr_t)buffer->data;
	const size_t old_size = buffer->size;
	const size_t start = header.size + edit->offset;
	const size_t removed = edit->removed;
	const size_t inserted = edit->inserted.size;
	const size_t size = old_size - removed + inserted;

	if ((uintptr_t)edit->row.data != (uintptr_t)data + header.size ||
	    edit->row.size + header.size != old_size ||
	    size >= buffer->capacity)
		return node_pool_edit_copy(pool, buffer, header, edit);
	if (buffer->epoch != pool->epoch) {
		if (buffer->epoch < pool->transaction_epoch ||
		    pool->group.log.size > GROUP_LOG_BYTES_MAX)
			return node_pool_edit_copy(pool, buffer, header, edit);
		undo_log_add(
		    &pool->group.log, data, old_size, start, removed, inserted);
	}
	buffer->size = (uint32_t)size;
	row_header_store(data, header);
	if (size != old_size && start + removed < old_size)
		memmove(data + start + inserted, data + start + removed,
		    old_size - start - removed);
	copy_short(data + start, edit->inserted.data, inserted);
	return slice_of(data + header.size, size - header.size);
}

/*
 * Call before changing a structure. `epoch` is its member with the epoch in
 * which it was created or last saved.
 */
static inline void
node_pool_save(
    struct node_pool *pool, void *data, uint32_t size, uint32_t *epoch)
{
	if (*epoch == pool->epoch)
		return;
	undo_log_save(&pool->group.log, data, size);
	if (UNLIKELY(*epoch < pool->transaction_epoch))
		undo_log_save(&pool->transaction.log, data, size);
	*epoch = pool->epoch;
}

/* Each of these ends a group. */
void node_pool_commit(struct node_pool *pool);
void node_pool_undo(struct node_pool *pool);

/* Call these between groups. */
void node_pool_begin_transaction(struct node_pool *pool);
void node_pool_end_transaction(struct node_pool *pool);
void node_pool_abort_transaction(struct node_pool *pool);

#endif
