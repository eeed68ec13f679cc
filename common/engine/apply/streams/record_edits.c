#include "common/engine/apply/streams/record_edits.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/mem.h"

struct record_edit {
	size_t offset; /* in the row, which also orders edits by time */
	size_t size;
	bool is_deletion;
	struct slice key; /* set when the row is complete */
};

/* Consecutive edits that one splice applies. */
struct run {
	struct tree_range ranks; /* of the elements that are replaced */
	uint64_t leaf; /* its first rank; UINT64_MAX: the run spans several */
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
	if (edits->count > 1)
		qsort(list, edits->count, sizeof(*list), compare_edits);
	for (size_t i = 0; i < edits->count; i++)
		if (i + 1 == edits->count ||
		    !slice_equal(list[i].key, list[i + 1].key))
			list[kept++] = list[i];
	edits->count = kept;
}

static bool
keep_element(void *row, uint64_t rank, const struct element *element)
{
	stream_entry_append(
	    row, stream_id_load(element->member.data), element->value);
	return true;
}

/*
 * A splice inserts into one leaf, so a run stays within it. Only adjacent
 * deletions may continue into the next one.
 */
static bool
joins_run(const struct run *run, const struct record_edit *edit,
    const struct record_position *position)
{
	return position->rank >= run->ranks.end &&
	    (position->first == run->leaf ||
		(edit->is_deletion && position->rank == run->ranks.end &&
		    buffer_size(&run->inserted) == 0));
}

/* Applies the edits from *next on that form one run, and advances *next. */
static enum status
apply_run(const struct record_edits *edits, size_t *next, struct run *run,
    struct ordered *value, struct error *err)
{
	struct tree_splice splice = {0};
	size_t first = *next;

	for (; *next < edits->count; ++*next) {
		const struct record_edit *edit = &edits->list[*next];
		struct record_position position;
		struct tree_range kept;

		if (stream_find_record(&value->tree, edit->key, false,
			&position, err) != STATUS_OK)
			return err->code;
		if (*next == first) {
			run->ranks.from = run->ranks.end = position.rank;
			run->leaf = position.first;
			splice.goes_right = position.rank == position.first;
		} else if (!joins_run(run, edit, &position)) {
			break;
		}
		kept = (struct tree_range){
		    .from = run->ranks.end, .end = position.rank};
		if (kept.end > kept.from &&
		    tree_visit(&value->tree, &kept, keep_element,
			&run->inserted, err) != STATUS_OK)
			return err->code;
		if (!edit->is_deletion)
			buffer_append_slice(
			    &run->inserted, bytes_of(edits, edit));
		if (position.first != run->leaf)
			run->leaf = UINT64_MAX;
		run->ranks.end = position.rank + position.is_found;
	}
	splice.from = run->ranks.from;
	splice.removed = run->ranks.end - run->ranks.from;
	splice.inserted = buffer_slice(&run->inserted);
	return ordered_splice(value, &splice, err);
}

enum status
record_edits_flush(struct record_edits *edits, struct ordered *value,
    const struct arena_mark *mark, struct error *err)
{
	enum status status = STATUS_OK;
	struct run run = {0};
	size_t next = 0;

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
