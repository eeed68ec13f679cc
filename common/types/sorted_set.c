#include "common/types/sorted_set.h"

#include "common/types/ordered_change.h"

static void
find_ranks(uint64_t count, const struct sorted_set_range *range,
    struct tree_range *out)
{
	int64_t all = (int64_t)count;
	int64_t first = range->first < 0 ? range->first + all : range->first;
	int64_t last = range->last < 0 ? range->last + all : range->last;

	first = first < 0 ? 0 : first;
	last = last >= all ? all - 1 : last;
	if (first <= last)
		*out = (struct tree_range){
		    .from = (uint64_t)first, .end = (uint64_t)last + 1};
}

enum status
sorted_set_find_range(const struct tree *tree,
    const struct sorted_set_range *range, struct tree_range *out,
    struct error *err)
{
	uint32_t flags = range->flags;
	/* Ranges by member are for sets whose scores are all the same. */
	enum tree_order order =
	    (flags & ZSET_BY_SCORE) != 0 ? TREE_BY_SCORE : TREE_BY_MEMBER;
	const struct tree_target first = {
	    range->from, order, (flags & ZSET_WITHOUT_FIRST) != 0};
	const struct tree_target last = {
	    range->to, order, (flags & ZSET_WITHOUT_LAST) == 0};
	struct tree_place from = {0};
	struct tree_place end = {.rank = tree->count};

	*out = (struct tree_range){0};
	if ((flags & (ZSET_BY_SCORE | ZSET_BY_MEMBER)) == 0) {
		find_ranks(tree->count, range, out);
		return STATUS_OK;
	}
	if (((flags & ZSET_FROM_START) == 0 &&
		tree_find(tree, &first, &from, err) != STATUS_OK) ||
	    ((flags & ZSET_TO_END) == 0 &&
		tree_find(tree, &last, &end, err) != STATUS_OK))
		return err->code;
	if (from.rank < end.rank)
		*out = (struct tree_range){.from = from.rank, .end = end.rank};
	return STATUS_OK;
}
