#include "common/engine/apply/hashes/deadline_index.h"

#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/apply/collections/open_head.h"

/* Sorted changes of one kind that are not applied yet. */
struct pending {
	const struct element *first;
	size_t count;
	bool removes;
};

void
deadline_index_init(
    struct deadline_index *index, struct step *step, struct large *large)
{
	*index = (struct deadline_index){.step = step, .large = large};
	large_nodes_init(&index->tree, step, large, VALUE_SORTED_SET);
}

void
deadline_index_deinit(struct deadline_index *index)
{
	arena_deinit(&index->memory);
	arena_deinit(&index->scratch);
	buffer_deinit(&index->removed);
	buffer_deinit(&index->added);
	buffer_deinit(&index->root);
}

static void
record(struct deadline_index *index, struct buffer *changes, struct slice name,
    uint64_t deadline_ms)
{
	uint8_t *score = arena_new(&index->memory, SCORE_BYTES);
	const struct element element = {
	    arena_dup(&index->memory, name), slice_of(score, SCORE_BYTES)};

	score_store(score, (double)deadline_ms);
	buffer_append(changes, &element, sizeof(element));
}

void
deadline_index_move(struct deadline_index *index, struct slice name,
    uint64_t old_ms, uint64_t new_ms)
{
	if (old_ms != new_ms && old_ms != 0)
		record(index, &index->removed, name, old_ms);
	if (old_ms != new_ms && new_ms != 0)
		record(index, &index->added, name, new_ms);
}

static enum status
find(const struct tree *tree, const struct element *element, bool is_after,
    struct tree_position *out, struct error *err)
{
	const struct tree_target target = {*element, TREE_BY_BOTH, is_after};

	return tree_find(tree, &target, out, err);
}

/*
 * Finds how many changes form one splice: removals of adjacent elements, or
 * insertions at one position of one leaf. The length is a power of two.
 */
static enum status
find_run(const struct tree *tree, const struct pending *pending,
    struct tree_splice *splice, size_t *length, struct error *err)
{
	struct tree_position first;
	struct tree_position last;

	if (find(tree, pending->first, true, &first, err) != STATUS_OK)
		return err->code;
	for (*length = 1; 2 * *length <= pending->count; *length *= 2) {
		size_t span = 2 * *length - 1;

		if (find(tree, pending->first + span, true, &last, err) !=
		    STATUS_OK)
			return err->code;
		if (pending->removes
			? last.rank != first.rank + span
			: last.rank != first.rank || last.first != first.first)
			break;
	}
	if (pending->removes && first.rank == 0)
		return error_set(
		    err, STATUS_CORRUPT, "some field deadlines are lost");
	splice->from = first.rank - pending->removes;
	splice->removed = pending->removes ? *length : 0;
	splice->goes_right = splice->from == first.first;
	return STATUS_OK;
}

static enum status
splice_run(struct deadline_index *index, struct tree *tree,
    struct pending *pending, enum group_result *result, struct error *err)
{
	const struct arena_mark mark = arena_mark(index->step->memory);
	struct tree_splice splice = {0};
	struct buffer bytes = {0};
	size_t length = 0;

	if (find_run(tree, pending, &splice, &length, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; !pending->removes && i < length; i++)
		ordered_add(&bytes, VALUE_SORTED_SET, pending->first[i].member,
		    pending->first[i].value);
	splice.inserted = arena_dup(&index->scratch, buffer_slice(&bytes));
	buffer_deinit(&bytes);
	pending->first += length;
	pending->count -= length;
	*result = step_expand(
	    index->step, splice.inserted.size + TREE_LEAF_BYTES_MAX);
	if (tree_splice(tree, &splice, &index->scratch, err) != STATUS_OK)
		return err->code;
	/* Only the root outlives the splice. */
	if (!open_head_has_root(index->step, tree->root)) {
		buffer_append_slice(&bytes, tree->root);
		buffer_deinit(&index->root);
		index->root = bytes;
		tree->root = buffer_slice(&index->root);
	}
	arena_rewind(index->step->memory, &mark);
	arena_clear(&index->scratch);
	return STATUS_OK;
}

static enum status
apply_changes(struct deadline_index *index, struct tree *tree, bool removes,
    enum group_result *result, struct error *err)
{
	struct buffer *changes = removes ? &index->removed : &index->added;
	struct pending pending = {(void *)changes->data,
	    buffer_size(changes) / sizeof(struct element), removes};

	sorted_set_sort((struct element *)changes->data, pending.count);
	while (pending.count > 0 && *result == GROUP_APPLIED)
		if (splice_run(index, tree, &pending, result, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

static enum status
deadline_at(
    const struct tree *tree, uint64_t rank, uint64_t *out, struct error *err)
{
	struct element element;

	if (tree_at(tree, rank, &element, err) != STATUS_OK)
		return err->code;
	*out = (uint64_t)score_load(element.value);
	return STATUS_OK;
}

enum status
deadline_index_commit(
    struct deadline_index *index, enum group_result *result, struct error *err)
{
	struct large *large = index->large;
	struct tree tree = large_deadline_tree(large, &index->tree.nodes);

	if (buffer_size(&index->removed) + buffer_size(&index->added) == 0)
		return STATUS_OK;
	tree.editor = &large_nodes_editor;
	if (apply_changes(index, &tree, true, result, err) != STATUS_OK ||
	    apply_changes(index, &tree, false, result, err) != STATUS_OK)
		return err->code;
	large->deadlines = (struct large_deadlines){.count = tree.count};
	large->next = tree.next;
	large->level = tree.level;
	large->root = tree.root;
	if (tree.count == 0)
		return STATUS_OK;
	if (deadline_at(&tree, 0, &large->deadlines.first_ms, err) != STATUS_OK)
		return err->code;
	return deadline_at(
	    &tree, tree.count - 1, &large->deadlines.last_ms, err);
}

enum status
deadline_index_find_tag(struct step *step, uint64_t *out, struct error *err)
{
	struct deadline_index index;
	struct large large;
	bool has_failed;

	/* The lookups of nodes invalidate a borrowed value. */
	if (!step->lasts)
		step->entry.value = arena_dup(step->memory, step->entry.value);
	(void)large_open(step->entry.value, &large);
	deadline_index_init(&index, step, &large);
	*out = step->entry.sequence;
	if (hash_tag(step->entry.value, &index.tree.nodes,
		step_field_time(step), out, err) != STATUS_OK)
		*out = 0;
	has_failed = index.tree.has_failed;
	deadline_index_deinit(&index);
	return has_failed ? err->code : STATUS_OK;
}
