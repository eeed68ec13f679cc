#include "common/engine/apply/streams/record_edits.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/engine/types/record_search.h"

struct record_edit {
	size_t offset; /* in the row, which also orders edits by time */
	size_t size;
	bool is_deletion;
	struct slice key; /* set when the row is complete */
};

/* Consecutive edits that one splice applies. */
struct run {
	struct tree_path path; /* to the leaf of the first edit */
	struct leaf_splice splice;
	struct record_position end; /* after the elements that are replaced */
	struct buffer inserted;
};

void
record_edits_deinit(struct record_edits *edits)
{
	buffer_deinit(&edits->row);
	mem_free(edits->list);
}

static void
add_edit(struct record_edits *edits, const struct group_record *record,
    bool is_deletion)
{
	size_t offset = buffer_size(&edits->row);

	group_record_append(&edits->row, record);
	edits->list =
	    array_grow(edits->list, edits->count, sizeof(*edits->list));
	edits->list[edits->count++] = (struct record_edit){.offset = offset,
	    .size = buffer_size(&edits->row) - offset,
	    .is_deletion = is_deletion};
}

void
record_edits_put(struct record_edits *edits, const struct group_record *record)
{
	add_edit(edits, record, false);
}

void
record_edits_delete(
    struct record_edits *edits, const struct group_record *record)
{
	add_edit(edits, record, true);
}

static struct slice
bytes_of(const struct record_edits *edits, const struct record_edit *edit)
{
	return slice_of(
	    buffer_slice(&edits->row).data + edit->offset, edit->size);
}

static int
compare_edits(const void *a, const void *b)
{
	const struct record_edit *x = a;
	const struct record_edit *y = b;
	int order = slice_compare(x->key, y->key);

	return order != 0 ? order
			  : (x->offset > y->offset) - (x->offset < y->offset);
}

/* Sorts the edits, and keeps the last one of each key. */
static void
sort_edits(struct record_edits *edits)
{
	struct record_edit *list = edits->list;
	size_t kept = 0;

	for (size_t i = 0; i < edits->count; i++)
		list[i].key = group_record_key(bytes_of(edits, &list[i]));
	sort_if_needed(list, edits->count, sizeof(*list), compare_edits);
	for (size_t i = 0; i < edits->count; i++)
		if (i + 1 == edits->count ||
		    !slice_equal(list[i].key, list[i + 1].key))
			list[kept++] = list[i];
	edits->count = kept;
}

/* Adds an edit of the run's leaf, after the records that precede it. */
static enum status
add_to_run(const struct record_edits *edits, const struct record_edit *edit,
    struct run *run, const struct tree *tree, struct error *err)
{
	struct record_position *end = &run->end;
	const struct record_position start = *end;
	struct element replaced;

	if (record_position_advance(tree, edit->key, end, err) != STATUS_OK)
		return err->code;
	buffer_append(
	    &run->inserted, start.rest.data, start.rest.size - end->rest.size);
	run->splice.inserted += end->rank - start.rank + !edit->is_deletion;
	if (!edit->is_deletion)
		buffer_append_slice(&run->inserted, bytes_of(edits, edit));
	if (end->is_found && element_take(&end->rest, VALUE_STREAM, &replaced))
		end->rank++;
	return STATUS_OK;
}

static enum status
splice_leaf(struct run *run, struct ordered *value, struct error *err)
{
	struct leaf_splice *splice = &run->splice;

	splice->removed = run->end.rank - splice->from;
	splice->edit.removed =
	    run->path.leaf.size - splice->edit.offset - run->end.rest.size;
	splice->edit.inserted = buffer_slice(&run->inserted);
	if (splice->removed + splice->inserted == 0)
		return STATUS_OK;
	value->tree.record_count += splice->inserted - splice->removed;
	value->tree.has_records |= splice->inserted > 0;
	return ordered_splice_leaf(value, &run->path, splice, err);
}

/* Extends a run that only deletes by the adjacent deletions in later leaves. */
static enum status
splice_leaves(const struct record_edits *edits, size_t *next,
    const struct run *run, struct ordered *value, struct error *err)
{
	struct tree_splice splice = {.from = run->splice.from,
	    .removed = run->end.rank - run->splice.from,
	    .goes_right = run->splice.from == run->path.first};
	struct record_position position;

	for (; *next < edits->count && edits->list[*next].is_deletion;
	     ++*next) {
		if (stream_find_record(&value->tree, edits->list[*next].key,
			false, &position, err) != STATUS_OK)
			return err->code;
		if (position.rank != splice.from + splice.removed)
			break;
		splice.removed += position.is_found;
	}
	return ordered_splice(value, &splice, err);
}

/*
 * Applies the edits from *next on that form one run, and advances *next. Which
 * edits form a run decides how nodes are split, so it is part of the format.
 */
static enum status
apply_run(const struct record_edits *edits, size_t *next, struct run *run,
    struct ordered *value, struct error *err)
{
	const struct record_edit *list = edits->list;

	if (record_path_find(&value->tree, list[*next].key, &run->path,
		&run->end, err) != STATUS_OK)
		return err->code;
	run->splice = (struct leaf_splice){.from = run->end.rank,
	    .edit = {.row = run->path.leaf,
		.offset = run->path.leaf.size - run->end.rest.size}};
	do {
		if (add_to_run(edits, &list[(*next)++], run, &value->tree,
			err) != STATUS_OK)
			return err->code;
	} while (*next < edits->count &&
	    record_path_covers(&run->path, list[*next].key));
	return *next < edits->count && list[*next].is_deletion &&
		run->splice.inserted == 0 && run->end.rest.size == 0
	    ? splice_leaves(edits, next, run, value, err)
	    : splice_leaf(run, value, err);
}

enum status
record_edits_flush(struct record_edits *edits, struct ordered *value,
    const struct arena_mark *mark, struct error *err)
{
	enum status status = STATUS_OK;
	size_t next = 0;
	struct run run;

	if (edits->count == 0)
		return STATUS_OK;
	/* The path is large, and each search sets it. */
	run.inserted = (struct buffer){0};
	sort_edits(edits);
	while (status == STATUS_OK && next < edits->count &&
	    value->result == GROUP_APPLIED) {
		buffer_clear(&run.inserted, SIZE_MAX);
		status = apply_run(edits, &next, &run, value, err);
		if (status == STATUS_OK)
			ordered_reclaim(value, mark);
	}
	buffer_deinit(&run.inserted);
	buffer_clear(&edits->row, SIZE_MAX);
	edits->count = 0;
	return status;
}
