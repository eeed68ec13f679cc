#include "common/engine/apply/collections/open_head.h"

#include "common/engine/apply/write_set_private.h"

static const struct row_header no_header;

static inline void
save(struct write_set *set, struct open_head *head)
{
	node_pool_save(&set->pool, head, sizeof(*head), &head->epoch);
}

void
cell_encode(struct write_set *set, struct cell *cell)
{
	const struct large *large = &cell->state.head->large;
	struct node_buffer *value = &cell->state.value;
	uint8_t *bytes;

	cell_save(set, cell);
	bytes = node_pool_new(&set->pool, large_head_bytes_max(large), value);
	value->size = (uint32_t)large_head(large, bytes).size;
	cell->state.needs_encoding = false;
}

const struct large *
cell_head(const struct cell *cell)
{
	return &cell->state.head->large;
}

struct slice
open_head_edit(
    const struct step *step, enum tree_row row, const struct row_edit *edit)
{
	struct write_set *set = step->evaluation->writes;

	save(set, step->head);
	return node_pool_edit(
	    &set->pool, &step->head->rows[row], no_header, edit);
}

/* Makes `row` a slice of the buffer, which gets a copy unless it is that. */
static inline void
adopt_row(struct write_set *set, struct node_buffer *buffer, struct slice *row)
{
	if (row->size > 0 &&
	    (row->data != buffer->data || row->size != buffer->size))
		*row = node_pool_edit_copy(&set->pool, buffer, no_header,
		    &(struct row_edit){.inserted = *row});
}

/*
 * Returns true if large_open() would accept the encoding. The counts of a
 * damaged value may be inconsistent, and the next command must refuse those.
 */
static bool
is_consistent(const struct large *large)
{
	const struct large_deadlines *deadlines = &large->deadlines;
	uint64_t end_count = large->first.count + large->last.count;

	if (large->count == 0 ||
	    (large->buckets == 0 && large_has_buckets(large->type)))
		return false;
	if (value_type_is_ordered(large->type))
		return large->root.size > 0 &&
		    (large->first.count | large->last.count) <= INT64_MAX &&
		    end_count <= large->count &&
		    (large->level > 0 || end_count == 0) &&
		    (!large->has_records || large->record_count < large->count);
	return !large_has_deadlines(large) ||
	    (large->root.size > 0 && deadlines->counted_ms == 0 &&
		deadlines->count <= large->count && deadlines->first_ms > 0 &&
		deadlines->first_ms <= deadlines->last_ms);
}

static struct open_head *
head_of(struct write_set *set, struct cell *cell)
{
	struct open_head *head = cell->state.head;

	if (head != NULL) {
		save(set, head);
		return head;
	}
	head = cell->state.head = arena_new(&set->pool.memory, sizeof(*head));
	memset(head->rows, 0, sizeof(head->rows));
	head->cuts = (struct node_buffer){0};
	head->epoch = set->pool.epoch;
	return head;
}

void
open_head_write(
    const struct step *step, const struct large *large, uint64_t deadline_ms)
{
	struct write_set *set = step->evaluation->writes;
	struct cell *cell = step->head != NULL
	    ? step->head->cell
	    : cell_find_or_add(set, step->command.key, step->hash);
	struct write *write = cell_write(set, cell, step->sequence);
	struct open_head *head = head_of(set, cell);

	head->cell = cell;
	head->large = *large;
	/* A hash forgets its tree with its last deadline. */
	if (large->type == VALUE_HASH && !large_has_deadlines(large))
		head->large.next = 0;
	adopt_row(set, &head->rows[TREE_ROW_ROOT], &head->large.root);
	adopt_row(set, &head->rows[TREE_ROW_FIRST], &head->large.first.row);
	adopt_row(set, &head->rows[TREE_ROW_LAST], &head->large.last.row);
	adopt_row(set, &head->cuts, &head->large.cuts);
	cell_describe(cell, write, ENTRY_PUT, large->type, deadline_ms);
	node_pool_borrow(&set->pool, &cell->state.value, SLICE_EMPTY);
	cell->state.needs_encoding = true;
	cell->state.is_open = is_consistent(large);
	if (!cell->state.is_open)
		cell_encode(set, cell);
}
