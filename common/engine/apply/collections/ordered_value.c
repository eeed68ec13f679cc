#include "common/engine/apply/collections/ordered_value.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/command/key_space.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/collections/inline_value.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/large_value.h"
#include "common/engine/apply/collections/open_head.h"
#include "common/engine/apply/collections/removed_elements.h"
#include "common/engine/apply/type_apply.h"

/*
 * A large value becomes inline again below this fraction of the inline limit.
 */
#define SMALL_SHARE 4

/*
 * If a trim removes at least MANY_ELEMENTS, and leaves at most as many with
 * about FEW_BYTES, the remainder becomes a new version. The old nodes are
 * collected later, like those of a deleted value.
 */
#define MANY_ELEMENTS 16384
#define FEW_BYTES (1u << 20)

/* Memory that earlier splices of a command may hold before it is freed. */
#define GARBAGE_BYTES_MAX (1u << 20)

/* Helpers for all ordered types */

void
ordered_expand(struct ordered *value, size_t size)
{
	if (value->result == GROUP_APPLIED)
		value->result = step_expand(value->step, size);
}

bool
ordered_counts_once(const struct ordered *value)
{
	return value->step->evaluation->is_apply_v2 &&
	    !large_has_buckets(value->tree.type);
}

struct removal {
	struct ordered *value;
	const struct tree_splice *splice; /* the caller's */
};

static void
on_removed(void *context, struct slice elements)
{
	struct removal *removal = context;
	const struct tree_splice *splice = removal->splice;
	struct tree *tree = &removal->value->tree;

	removal->value->bytes -= elements.size;
	if (tree->has_records)
		tree->record_count -= tree_record_count(tree->type, elements);
	if (splice->on_removed != NULL)
		splice->on_removed(splice->context, elements);
}

/* Accounts for inserted elements; false if the tree would have too many. */
static bool
count_inserted(struct ordered *value, size_t size)
{
	if (value->tree.count + size > TREE_ELEMENTS_MAX) {
		(void)ordered_refuse(value, ELEMENTS_TOO_LARGE);
		return false;
	}
	value->bytes += size;
	value->is_changed = true;
	/* A MULTI of many new sorted sets would be charged twice its size. */
	if (!ordered_counts_once(value) &&
	    (value->was_large || !value->step->evaluation->has_v4_limits))
		ordered_expand(value, size);
	return true;
}

enum status
ordered_splice(
    struct ordered *value, const struct tree_splice *splice, struct error *err)
{
	struct removal removal = {value, splice};
	struct tree_splice counted = *splice;

	if ((splice->removed == 0 && splice->inserted.size == 0) ||
	    !count_inserted(value, splice->inserted.size))
		return STATUS_OK;
	if (type_layout(value->tree.type)->has_records)
		value->tree.record_count +=
		    tree_record_count(value->tree.type, splice->inserted);
	value->tree.has_records |= value->tree.record_count > 0;
	counted.on_removed = on_removed;
	counted.context = &removal;
	return type_apply(value->tree.type)
	    ->splice(&value->tree, &counted, value->step->memory, err);
}

enum status
ordered_splice_leaf(struct ordered *value, struct tree_path *path,
    const struct leaf_splice *splice, struct error *err)
{
	if (!count_inserted(value, splice->edit.inserted.size))
		return STATUS_OK;
	value->bytes -= splice->edit.removed;
	return tree_splice_leaf(
	    &value->tree, path, splice, value->step->memory, err);
}

enum status
ordered_remove(
    struct ordered *value, uint64_t from, uint64_t count, struct error *err)
{
	const struct tree_splice splice = {.from = from, .removed = count};

	return ordered_splice(value, &splice, err);
}

bool
ordered_reclaim(struct ordered *value, const struct arena_mark *mark)
{
	struct arena *memory = value->step->memory;
	struct tree *tree = &value->tree;
	struct slice *rows[] = {&tree->root, &tree->first.row, &tree->last.row};
	const size_t row_count = sizeof(rows) / sizeof(rows[0]);
	struct buffer copy = {0};
	uint8_t *bytes;

	if (memory->size_bytes - mark->size_bytes <
	    GARBAGE_BYTES_MAX + 2 * tree->root.size)
		return false;
	for (size_t i = 0; i < row_count; i++)
		buffer_append_slice(&copy, *rows[i]);
	arena_rewind(memory, mark);
	bytes = arena_new(memory, buffer_size(&copy));
	memcpy(bytes, buffer_slice(&copy).data, buffer_size(&copy));
	buffer_deinit(&copy);
	for (size_t i = 0; i < row_count; i++) {
		rows[i]->data = bytes;
		bytes += rows[i]->size;
	}
	return true;
}

enum status
ordered_touch(struct ordered *value, struct error *err)
{
	static const struct tree_splice nothing = {0};

	value->is_changed = true;
	/* A root that is too large is split, as after any other change. */
	return value->tree.level == 0
	    ? tree_splice(&value->tree, &nothing, value->step->memory, err)
	    : STATUS_OK;
}

/* The elements that a trim leaves. */
struct remainder {
	enum value_type type;
	struct buffer element;
	struct removed_elements all;
};

static bool
add_to_remainder(void *context, uint64_t rank, const struct element *element)
{
	struct remainder *remainder = context;

	buffer_clear(&remainder->element, SIZE_MAX);
	ordered_add(&remainder->element, remainder->type, element->member,
	    element->value);
	removed_elements_add(
	    &remainder->all, buffer_slice(&remainder->element));
	return true;
}

/*
 * Copies the elements from a rank on to a new version, and drops the old one.
 */
static enum status
restart_value(struct ordered *value, uint64_t from, struct error *err)
{
	const struct tree_range range = {from, value->tree.count, false};
	enum value_type type = value->tree.type;
	struct remainder remainder = {
	    .type = type, .all = removed_elements_begin(value)};
	struct tree_splice splice = {0};
	enum status status =
	    tree_visit(&value->tree, &range, add_to_remainder, &remainder, err);

	splice.inserted =
	    arena_dup(value->step->memory, buffer_slice(&remainder.all.bytes));
	removed_elements_deinit(&remainder.all);
	buffer_deinit(&remainder.element);
	if (status != STATUS_OK)
		return status;
	large_value_leave(value->step);
	value->large =
	    (struct large){.type = type, .version = value->step->sequence};
	value->was_large = value->nodes.has_written = false;
	value->tree = (struct tree){.type = type,
	    .nodes = &value->nodes.nodes,
	    .editor = &large_nodes_editor};
	value->bytes = 0;
	if (removed_elements_fit(&remainder.all))
		return ordered_splice(value, &splice, err);
	/* Fails the command as inserting the elements would. */
	if (count_inserted(value, remainder.all.size) &&
	    ordered_counts_once(value))
		ordered_expand(value, remainder.all.size);
	return STATUS_OK;
}

enum status
ordered_remove_first(struct ordered *value, uint64_t count, struct error *err)
{
	uint64_t left = value->tree.count - count;

	return value->was_large && count >= MANY_ELEMENTS &&
		left <= MANY_ELEMENTS &&
		value->bytes / value->tree.count * left <= FEW_BYTES
	    ? restart_value(value, count, err)
	    : ordered_remove(value, 0, count, err);
}

enum status
ordered_refuse(struct ordered *value, enum elements_reason reason)
{
	value->step->reply = (struct reply_command){.reason = (uint8_t)reason};
	value->result = GROUP_REFUSED;
	return STATUS_OK;
}

void
ordered_reply_number(struct ordered *value, int64_t number)
{
	value->step->reply.has_integer = true;
	value->step->reply.integer = number;
}

void
ordered_reply_bytes(struct ordered *value, struct slice bytes)
{
	value->step->reply.has_old = true;
	value->step->reply.old = arena_dup(value->step->memory, bytes);
}

uint64_t
ordered_take_count(struct ordered *value)
{
	uint64_t count = (uint64_t)value->change.first;

	if ((value->change.flags & TAKE_SOME) != 0 && value->tree.count == 0)
		(void)ordered_refuse(value, ELEMENTS_ABSENT);
	return count < value->tree.count ? count : value->tree.count;
}

void
ordered_copy_reversed(
    uint8_t *bytes, enum value_type type, struct slice elements)
{
	struct element element;

	while (elements.size > 0) {
		const uint8_t *start = elements.data;

		CHECK(element_take(&elements, type, &element));
		memcpy(bytes + elements.size, start,
		    (size_t)(elements.data - start));
	}
}

/* Opening and writing */

/*
 * The metadata of a sorted set counts the bytes of its buckets, where each
 * score has a size byte.
 */
static uint64_t
bytes_beside(const struct tree *tree)
{
	return large_has_index(tree->type) ? tree->count : 0;
}

static bool
open_value(struct ordered *value)
{
	struct step *step = value->step;
	enum value_type type = value->change.type;
	struct packed packed = {.type = type};

	if (step->present && value->change.op != ORDERED_REPLACE) {
		value->was_large = open_head_read(step, &value->large);
		if (!value->was_large &&
		    !packed_open(step->entry.value, &packed))
			return false;
	}
	if (!value->was_large)
		value->large =
		    (struct large){.type = type, .version = step->sequence};
	value->tree = value->was_large ? large_tree(&value->large, NULL)
				       : tree_of_packed(&packed);
	value->tree.nodes = &value->nodes.nodes;
	value->tree.editor = &large_nodes_editor;
	large_nodes_init(&value->nodes, step, &value->large, value->tree.type);
	value->nodes.result = &value->result;
	value->nodes.counts_once = ordered_counts_once(value);
	value->bytes = value->was_large
	    ? value->large.bytes - bytes_beside(&value->tree)
	    : packed.elements.size;
	return true;
}

bool
ordered_value_read(struct step *step, enum value_type type, struct ordered *out)
{
	out->step = step;
	out->change = (struct ordered_change){.type = type, .op = ORDERED_READ};
	out->was_large = out->is_changed = false;
	out->result = GROUP_APPLIED;
	return open_value(out) && out->tree.type == type;
}

static void
write_packed(struct ordered *value, uint64_t deadline_ms)
{
	const struct tree *tree = &value->tree;
	const struct row_edit unchanged = {
	    .row = tree->root, .offset = tree->root.size};
	const struct inline_value packed = {
	    tree->type, (uint32_t)tree->count, &unchanged};

	ordered_expand(value, inline_value_size(&packed));
	inline_value_write(value->step, &packed, deadline_ms);
}

static void
write_large(struct ordered *value, uint64_t deadline_ms)
{
	struct large *large = &value->large;
	const struct tree *tree = &value->tree;

	large->count = tree->count;
	large->bytes = value->bytes + bytes_beside(tree);
	large->next = tree->next;
	large->level = tree->level;
	large->root = tree->root;
	large->first = tree->first;
	large->last = tree->last;
	large->record_count = tree->record_count;
	large->has_records = tree->has_records;
	if (!value->was_large)
		large->due_ms = large_entry_put_new(value->step);
	ordered_expand(value, large_head_bytes_max(large));
	if (value->result == GROUP_APPLIED && !large_nodes_fit(&value->nodes))
		value->result = GROUP_TOO_LARGE;
	open_head_write(value->step, large, deadline_ms);
}

bool
ordered_is_small(const struct ordered *value)
{
	if (value->tree.level > 0 ||
	    !(value->was_large || value->nodes.has_written))
		return value->tree.level == 0;
	/* A sorted set that has just built its buckets stays large. */
	if (!value->was_large)
		return !large_has_buckets(value->tree.type);
	return value->tree.root.size < SMALL_BYTES_MAX / SMALL_SHARE;
}

/*
 * The nodes are deleted already, so only the buckets of a sorted set need a
 * collection. Short queues often become large briefly, and should not cause
 * one.
 */
static void
leave_large(const struct ordered *value)
{
	if (large_has_buckets(value->tree.type))
		large_value_leave(value->step);
	else
		large_entry_forget(value->step, &value->large);
}

static void
write_value(struct ordered *value)
{
	struct step *step = value->step;
	bool is_new = value->change.op == ORDERED_REPLACE;
	uint64_t deadline_ms = is_new || !step->present
	    ? entry_of_put(
		  &step->command, step->sequence, step->evaluation->now_ms)
		  .deadline_ms
	    : step->entry.deadline_ms;

	step->reply.affected = true;
	if (is_new)
		large_value_leave(step);
	else if (value->was_large && ordered_is_small(value))
		leave_large(value);
	if (value->tree.count == 0)
		large_entry_delete(step, step->command.key);
	else if (ordered_is_small(value))
		write_packed(value, deadline_ms);
	else
		write_large(value, deadline_ms);
}

bool
ordered_value_is_passed(struct step *step)
{
	struct slice list = step->command.value;
	unsigned flags = (int)elements_mutation_op(list) == ORDERED_TAKE
	    ? elements_list_flags(list)
	    : 0;

	if ((flags & TAKE_ONCE) == 0)
		return false;
	if ((flags & TAKE_FIRST) != 0)
		taken_forget(step->taken);
	step->reply.has_old = step->taken->elements.size > 0;
	return step->reply.has_old;
}

enum status
ordered_value_change(
    struct step *step, enum group_result *result, struct error *err)
{
	struct ordered value;
	bool is_lost = false;

	/* open_value() sets the rest, so clearing it all would be wasted. */
	value.step = step;
	value.was_large = value.is_changed = false;
	value.result = GROUP_APPLIED;
	CHECK(ordered_decode(step->command.value, &value.change));
	/* A new value that has already expired deletes the key. */
	if (value.change.op == ORDERED_REPLACE &&
	    entry_of_put(
		&step->command, step->sequence, step->evaluation->now_ms)
		    .kind == ENTRY_TOMBSTONE)
		value.change.elements = SLICE_EMPTY;
	if (value.change.op == ORDERED_READ) {
		step->reply.has_old = true;
		step->reply.old = step->entry.value;
		return STATUS_OK;
	}
	if (!open_value(&value)) {
		(void)ordered_refuse(&value, ELEMENTS_UNKNOWN_FORM);
		*result = value.result;
		return STATUS_OK;
	}
	/* FLUSHALL may have deleted the elements of a staged value. */
	if (value.was_large && step->command.database == SYSTEM_DATABASE &&
	    large_entry_find_loss(step, value.large.version, &is_lost, err) !=
		STATUS_OK)
		return err->code;
	if (is_lost) {
		*result = GROUP_CONDITION_FAILED;
		return STATUS_OK;
	}
	if (type_apply(value.change.type)->change(&value, err) != STATUS_OK) {
		/* If the store has not failed, the value itself is corrupt. */
		if (value.nodes.has_failed || err->code != STATUS_CORRUPT)
			return err->code;
		(void)ordered_refuse(&value, ELEMENTS_UNKNOWN_FORM);
	} else if (value.result == GROUP_APPLIED && value.is_changed) {
		write_value(&value);
	}
	*result = value.result;
	return STATUS_OK;
}
