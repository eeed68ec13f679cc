#include "common/engine/types/tree_path.h"

#include <endian.h>
#include <string.h>

#include "common/base/attributes.h"
#include "common/engine/types/tree_editor.h"

#define WORD_BYTES sizeof(uint64_t)

static inline uint64_t
load_word(const uint8_t *bytes)
{
	uint64_t word;

	memcpy(&word, bytes, sizeof(word));
	return word;
}

/* As slice_compare(), but without a call: many members have equal scores. */
static inline int
compare_members(struct slice a, struct slice b)
{
	size_t size = a.size < b.size ? a.size : b.size;
	size_t at = 0;

	for (; at + WORD_BYTES <= size; at += WORD_BYTES)
		if (load_word(a.data + at) != load_word(b.data + at))
			break;
	if (size >= WORD_BYTES) {
		uint64_t x;
		uint64_t y;

		/* The last word may overlap bytes that are equal. */
		at = at < size - WORD_BYTES ? at : size - WORD_BYTES;
		x = be64toh(load_word(a.data + at));
		y = be64toh(load_word(b.data + at));
		if (x != y)
			return x < y ? -1 : 1;
	} else {
		for (; at < size; at++)
			if (a.data[at] != b.data[at])
				return a.data[at] < b.data[at] ? -1 : 1;
	}
	return (a.size > b.size) - (a.size < b.size);
}

/*
 * Decodes the element that follows `fixed_bytes` at `at`, before `end`. Returns
 * its end, or NULL if it is malformed.
 */
static inline const uint8_t *
decode_member(const uint8_t *at, const uint8_t *end, size_t fixed_bytes,
    struct slice *member)
{
	size_t left = (size_t)(end - at);
	size_t least = fixed_bytes + 1 + SCORE_BYTES;
	struct element element;
	struct slice rest;

	if (left < least)
		return NULL;
	*member = slice_of(at + fixed_bytes + 1, at[fixed_bytes]);
	if (LIKELY(member->size < 0x80))
		return member->size + least <= left ? at + least + member->size
						    : NULL;
	rest = slice_of(at + fixed_bytes, left - fixed_bytes);
	if (!element_take_copy(&rest, VALUE_SORTED_SET, &element))
		return NULL;
	*member = element.member;
	return rest.data;
}

/* Returns the score of the element that ends here. */
static inline double
score_before(const uint8_t *end)
{
	return score_load(slice_of(end - SCORE_BYTES, SCORE_BYTES));
}

bool
tree_step_choose(struct tree_step *step, const struct element *element)
{
	const double wanted = score_load(element->value);
	const uint8_t *const end = step->row.data + step->row.size;
	const bool resumes = step->chosen.size > 0;
	const uint8_t *previous =
	    resumes ? step->previous.data : step->row.data;
	const uint8_t *chosen = resumes ? step->chosen.data : step->row.data;
	uint64_t skipped = resumes ? step->skipped : 0;
	struct slice member;
	const uint8_t *next =
	    decode_member(chosen, end, TREE_CHILD_BYTES, &member);

	if (next == NULL)
		return false;
	while (next < end) {
		const uint8_t *after =
		    decode_member(next, end, TREE_CHILD_BYTES, &member);
		double score;

		if (after == NULL)
			return false;
		score = score_before(after);
		if (!(score < wanted) &&
		    (score > wanted ||
			compare_members(member, element->member) > 0))
			break;
		skipped += u32_load(chosen + sizeof(uint32_t));
		previous = chosen;
		chosen = next;
		next = after;
	}
	step->previous = slice_of(previous, (size_t)(chosen - previous));
	step->chosen = slice_of(chosen, (size_t)(next - chosen));
	step->skipped = skipped;
	return u32_load(chosen) < TREE_NODES_MAX;
}

uint64_t
tree_leaf_skip(struct slice *leaf, const struct element *element)
{
	const double wanted = score_load(element->value);
	const uint8_t *at = leaf->data;
	const uint8_t *end;
	uint64_t count = 0;

	if (leaf->size == 0)
		return 0;
	for (end = at + leaf->size;; count++) {
		struct slice member;
		const uint8_t *next = decode_member(at, end, 0, &member);
		double score;

		if (next == NULL)
			break;
		score = score_before(next);
		if (!(score < wanted) &&
		    (score > wanted ||
			compare_members(member, element->member) >= 0))
			break;
		at = next;
	}
	*leaf = slice_of(at, (size_t)(end - at));
	return count;
}

/* Takes the separator key of the next child as the limit, if there is one. */
static inline void
note_limit(struct tree_path *path, const struct tree_step *step)
{
	const uint8_t *end =
	    decode_member(step->chosen.data + step->chosen.size,
		step->row.data + step->row.size, TREE_CHILD_BYTES,
		&path->limit.member);

	if (end == NULL)
		return;
	path->limit.value = slice_of(end - SCORE_BYTES, SCORE_BYTES);
	path->has_limit = true;
}

enum status
tree_path_find(const struct tree *tree, const struct element *element,
    struct tree_path *path, struct error *err)
{
	bool resumes = path->is_resumable;
	struct slice row = tree->root;

	if (tree->level > TREE_LEVEL_MAX)
		return tree_fail(err);
	path->first = 0;
	path->has_limit = false;
	for (uint32_t level = tree->level; level-- > 0;) {
		struct tree_step *step = &path->steps[level];
		const uint8_t *chosen = NULL;

		if (resumes) {
			chosen = step->chosen.data;
		} else {
			step->row = slice_of(row.data, row.size);
			step->chosen.size = 0;
		}
		if (!tree_step_choose(step, element))
			return tree_fail(err);
		path->first += step->skipped;
		note_limit(path, step);
		resumes = step->chosen.data == chosen;
		if ((level == 0 || !resumes) &&
		    tree_open_for_edit(tree, tree_step_number(step), level,
			&row, err) != STATUS_OK)
			return err->code;
	}
	path->leaf = row;
	return STATUS_OK;
}
