/*
 * sorted_set_edits - insertions into the tree of a sorted set, and removals.
 * They are applied in order, with one splice for each affected leaf.
 *
 * Private to common/engine/apply.
 *
 * Ownership  Memory is the step's; members are borrowed.
 */
#ifndef COMMON_ENGINE_APPLY_SORTED_SETS_SORTED_SET_EDITS_H
#define COMMON_ENGINE_APPLY_SORTED_SETS_SORTED_SET_EDITS_H

#include "common/engine/apply/sorted_sets/member_scores.h"
#include "common/engine/apply/collections/ordered_value.h"

/* Gives the members their new scores, in the tree and in the buckets. */
enum status sorted_edits_write(struct ordered *value,
    const struct member_scores *scores, struct error *err) MUST_CHECK;

/* The same, but the edits of the tree go to the step's deferred_edits.h. */
enum status sorted_edits_defer(struct ordered *value,
    const struct member_scores *scores, struct error *err) MUST_CHECK;

enum status sorted_edits_apply_deferred(
    struct ordered *value, struct error *err) MUST_CHECK;

#endif
