#include "common/engine/types/record_search.h"

#include "common/base/text.h"
#include "common/engine/types/stream_child.h"
#include "common/engine/types/tree_editor.h"

static enum status
fail(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "some elements of the stream cannot be read");
}

static __attribute__((noinline)) struct slice
decode_long_key(struct slice value)
{
	struct slice payload;

	return tree_record_key(&(struct element){.value = value}, &payload);
}

/* As tree_record_key(), but without a call for a key of under 128 bytes. */
static inline struct slice
key_of(struct slice value)
{
	const size_t offset = RECORD_MARKER_BYTES + 1;

	if (UNLIKELY(value.size < offset || value.data[offset - 1] >= 0x80 ||
		value.data[offset - 1] > value.size - offset))
		return decode_long_key(value);
	return slice_of(value.data + offset, value.data[offset - 1]);
}

/* `value` is that of a record. The first byte of a key is its kind. */
static inline int
compare_record(struct slice value, struct slice key, bool is_prefix)
{
	struct slice own = key_of(value);

	if (own.size > 0 && key.size > 0 && own.data[0] != key.data[0])
		return own.data[0] - key.data[0];
	if (is_prefix && own.size >= key.size)
		return slice_compare(slice_of(own.data, key.size), key) > 0
		    ? 1
		    : -1;
	return slice_compare(own, key);
}

/* Decodes what stream_child_size() does not. Returns 0 if it is malformed. */
static __attribute__((noinline)) size_t
decode_long_child(struct slice row, struct slice *record)
{
	struct slice rest = row;
	struct tree_child child;

	if (!tree_child_take(&rest, VALUE_STREAM, &child))
		return 0;
	*record = child.bound.value;
	return row.size - rest.size;
}

/* Returns the first child's size, and its record, which is empty for an id. */
static inline size_t
decode_child(struct slice row, struct slice *record)
{
	size_t size = stream_child_size(row);
	struct slice long_record = SLICE_EMPTY;

	if (LIKELY(size > 0)) {
		*record = slice_of(row.data + STREAM_CHILD_RECORD_OFFSET,
		    stream_child_has_id(row.data)
			? 0
			: size - STREAM_CHILD_RECORD_OFFSET);
		return size;
	}
	size = decode_long_child(row, &long_record);
	*record = long_record;
	return size;
}

/* Entries, and their separator keys, precede every record. */
static inline bool
is_after(struct slice bound, struct slice key, bool is_prefix)
{
	return bound.size > 0 && compare_record(bound, key, is_prefix) > 0;
}

/* Returns the children from the key's own on. Adds the others to *rank. */
static inline struct slice
skip_to_key(const struct tree_node *node, struct slice key, bool is_prefix,
    uint64_t *rank)
{
	const struct tree_item *item = node->items;

	if (item == NULL)
		return node->row;
	for (uint32_t left = node->count; left > 1; left -= left / 2) {
		struct slice bound;

		(void)decode_child(
		    text_behind(node->row, item[left / 2].offset), &bound);
		if (!is_after(bound, key, is_prefix))
			item += left / 2;
	}
	*rank += item->rank;
	return text_behind(node->row, item->offset);
}

/*
 * Chooses the child of step->row to which a key belongs. If another follows,
 * *limit gets its record. Returns false if the row is malformed.
 */
static inline bool
choose_child(struct tree_step *step, struct slice key, bool is_prefix,
    struct slice *limit)
{
	const uint8_t *const end = step->row.data + step->row.size;
	const uint8_t *previous = step->row.data;
	const uint8_t *chosen = previous;
	uint64_t skipped = 0;
	struct slice record;
	const uint8_t *next = chosen + decode_child(step->row, &record);

	if (next == chosen)
		return false;
	while (next < end) {
		size_t size =
		    decode_child(slice_of(next, (size_t)(end - next)), &record);

		if (size == 0)
			return false;
		if (is_after(record, key, is_prefix)) {
			*limit = record;
			break;
		}
		skipped += stream_child_count(chosen);
		previous = chosen;
		chosen = next;
		next += size;
	}
	step->previous = slice_of(previous, (size_t)(chosen - previous));
	step->chosen = slice_of(chosen, (size_t)(next - chosen));
	step->skipped = skipped;
	return true;
}

/*
 * Returns a leaf's elements from one that does not follow the key on. Adds the
 * others to *rank.
 */
static inline struct slice
skip_in_leaf(const struct tree *tree, const struct tree_node *leaf,
    struct slice key, bool is_prefix, uint64_t *rank)
{
	const struct tree_item *item = leaf->items;
	uint32_t left;

	if (item == NULL)
		return leaf->row;
	/* The trailer is no record. */
	left = leaf->count - (*rank + leaf->count >= tree->count);
	for (; left > 1; left -= left / 2) {
		struct slice rest =
		    text_behind(leaf->row, item[left / 2].offset);
		struct element element;

		if (element_take(&rest, VALUE_STREAM, &element) &&
		    (!tree_is_record(&element) ||
			compare_record(element.value, key, is_prefix) <= 0))
			item += left / 2;
	}
	*rank += item->rank;
	return text_behind(leaf->row, item->offset);
}

static inline enum status
search_leaf(const struct tree *tree, struct slice key, bool is_prefix,
    struct record_position *position, struct error *err)
{
	struct slice row = position->rest;
	uint64_t rank = position->rank;
	int order = -1;

	position->record = (struct element){0};
	/* The last element is the trailer, which follows every record. */
	for (; row.size > 0 && rank + 1 < tree->count; rank++) {
		struct slice rest = row;
		struct element element;

		if (!element_take(&rest, VALUE_STREAM, &element))
			return fail(err);
		if (tree_is_record(&element) &&
		    (order = compare_record(element.value, key, is_prefix)) >=
			0) {
			position->record = element;
			break;
		}
		row = rest;
	}
	position->rest = row;
	position->rank = rank;
	position->is_found = order == 0;
	return rank < tree->count ? STATUS_OK : fail(err);
}

/* `path` may be NULL. Inlined, so that each caller gets its own loops. */
static inline __attribute__((always_inline)) enum status
search_tree(const struct tree *tree, struct slice key, bool is_prefix,
    struct tree_path *path, struct record_position *out, struct error *err)
{
	struct slice limit = SLICE_EMPTY;
	struct tree_node node = {.row = tree->root};

	*out = (struct record_position){0};
	if (tree->level > TREE_LEVEL_MAX)
		return fail(err);
	if (path == NULL && tree_open_root(tree, &node, err) != STATUS_OK)
		return err->code;
	for (uint32_t level = tree->level; level-- > 0;) {
		struct tree_step step = {
		    .row = skip_to_key(&node, key, is_prefix, &out->first)};
		struct tree_child child;

		if (!choose_child(&step, key, is_prefix, &limit))
			return fail(err);
		out->first += step.skipped;
		child.number = tree_step_number(&step);
		if (path != NULL)
			path->steps[level] = step;
		if ((path != NULL ? tree_open_for_edit(tree, child.number,
					level, &node.row, err)
				  : tree_open_node(tree, &child, level, true,
					&node, err)) != STATUS_OK)
			return err->code;
	}
	if (path != NULL) {
		path->leaf = node.row;
		path->first = out->first;
		path->has_limit = limit.size > 0;
		path->limit = (struct element){.value = limit};
	}
	out->rank = out->first;
	out->rest = skip_in_leaf(tree, &node, key, is_prefix, &out->rank);
	return search_leaf(tree, key, is_prefix, out, err);
}

enum status
stream_find_record(const struct tree *tree, struct slice key, bool is_prefix,
    struct record_position *out, struct error *err)
{
	return is_prefix ? search_tree(tree, key, true, NULL, out, err)
			 : search_tree(tree, key, false, NULL, out, err);
}

enum status
record_path_find(const struct tree *tree, struct slice key,
    struct tree_path *path, struct record_position *out, struct error *err)
{
	return search_tree(tree, key, false, path, out, err);
}

bool
record_path_covers(const struct tree_path *path, struct slice key)
{
	return !path->has_limit ||
	    compare_record(path->limit.value, key, false) > 0;
}

enum status
record_position_advance(const struct tree *tree, struct slice key,
    struct record_position *position, struct error *err)
{
	return search_leaf(tree, key, false, position, err);
}
