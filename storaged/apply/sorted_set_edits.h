/*
 * sorted_set_edits - insertions into the tree of a sorted set, and removals.
 * They are applied in order, with one splice for each affected leaf.
 *
 * Private to storaged/apply.
 *
 * Ownership  Memory is the step's; members are borrowed.
 */
#ifndef STORAGED_APPLY_SORTED_SET_EDITS_H
#define STORAGED_APPLY_SORTED_SET_EDITS_H

#include "storaged/apply/member_scores.h"
#include "storaged/apply/ordered_value.h"

struct sorted_edit {
	struct element element;
	bool is_insertion;
};

/* In the order of their elements, and at most one for each. */
struct sorted_edits {
	struct sorted_edit *list;
	uint32_t count;
	uint8_t *scores; /* in the order in which the edits were added */
};

/* Returns an empty list with room for `count_max` edits. */
struct sorted_edits sorted_edits_new(struct ordered *value, size_t count_max);

void sorted_edits_add(struct sorted_edits *edits, struct slice member,
    double score, bool is_insertion);

/* Returns the edits that give the members their new scores. */
struct sorted_edits
sorted_edits_of(struct ordered *value, const struct member_scores *scores);

enum status sorted_edits_apply(struct ordered *value, struct sorted_edits edits,
    struct error *err) MUST_CHECK;

#endif
