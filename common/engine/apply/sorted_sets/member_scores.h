/*
 * member_scores - the scores that members of a sorted set have, and what
 * becomes of them.
 *
 * Private to common/engine/apply. A small set is gone over once for all members
 * that a command names. A large one has a hash of them beside its tree, in the
 * buckets of large_buckets.h, which is kept in step here.
 *
 * Ownership  Memory is the step's; members are borrowed.
 */
#ifndef COMMON_ENGINE_APPLY_SORTED_SETS_MEMBER_SCORES_H
#define COMMON_ENGINE_APPLY_SORTED_SETS_MEMBER_SCORES_H

#include "common/engine/types/members.h"
#include "common/engine/apply/hashes/large_buckets.h"
#include "common/engine/apply/collections/ordered_value.h"

struct member_score {
	struct slice member;
	bool was_there;
	bool is_there;
	double old;
	double score;
	uint32_t bucket; /* in the hash */
	uint32_t offset; /* of the stored score in its elements; 0: unknown */
};

static inline bool
member_score_is_changed(const struct member_score *member)
{
	return member->is_there != member->was_there ||
	    (member->is_there && member->score != member->old);
}

/* Members, each once, by their numbers in the table. */
struct member_scores {
	struct members members;
	struct member_score *list;
	struct member_score **sorted; /* by bucket, if the set is large */
};

/* Finds what members of elements in a row have. */
enum status member_scores_find(struct ordered *value, struct slice elements,
    struct member_scores *out, struct error *err) MUST_CHECK;

/*
 * Finds one member. Its value is borrowed until the next lookup. A failure is
 * the store's, and sets value->nodes.has_failed.
 */
enum status member_scores_get(struct ordered *value, struct slice member,
    struct element *out, bool *found, struct error *err) MUST_CHECK;

/* The hash of a large sorted set, as large_buckets.h changes it. */
void member_scores_hash(const struct ordered *value, struct bucket_change *out);

/* Updates the hash, if the value needs one, to match the tree. */
enum status member_scores_write(struct ordered *value,
    const struct member_scores *scores, struct error *err) MUST_CHECK;

#endif
