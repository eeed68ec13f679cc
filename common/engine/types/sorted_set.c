#include "common/engine/types/sorted_set.h"

#include <math.h>

#include "common/base/arithmetic.h"
#include "common/base/sort.h"
#include "common/engine/types/mutation_growth.h"
#include "common/engine/types/type_encoding.h"

static int
compare_sorted(const void *a, const void *b)
{
	return sorted_set_compare(a, b);
}

void
sorted_set_sort(struct element *elements, size_t count)
{
	sort_if_needed(elements, count, sizeof(*elements), compare_sorted);
}

static void
find_ranks(uint64_t count, const struct sorted_set_range *range,
    struct tree_range *out)
{
	int64_t all = (int64_t)count;
	int64_t first = range->first < 0 ? range->first + all : range->first;
	int64_t last = range->last < 0 ? range->last + all : range->last;

	first = first < 0 ? 0 : first;
	last = last >= all ? all - 1 : last;
	if (first > last)
		return;
	out->from = (uint64_t)(range->is_backwards ? all - 1 - last : first);
	out->end = out->from + (uint64_t)(last - first) + 1;
}

static enum status
find_bounds(const struct tree *tree, const struct sorted_set_range *range,
    struct tree_range *out, struct error *err)
{
	uint32_t flags = range->flags;
	/* Ranges by member are for sets whose scores are all the same. */
	enum tree_order order =
	    (flags & ZSET_BY_SCORE) != 0 ? TREE_BY_SCORE : TREE_BY_MEMBER;
	const struct tree_target first = {
	    range->from, order, (flags & ZSET_WITHOUT_FIRST) != 0};
	const struct tree_target last = {
	    range->to, order, (flags & ZSET_WITHOUT_LAST) == 0};
	struct tree_position from = {0};
	struct tree_position end = {.rank = tree->count};

	if (((flags & ZSET_FROM_START) == 0 &&
		tree_find(tree, &first, &from, err) != STATUS_OK) ||
	    ((flags & ZSET_TO_END) == 0 &&
		tree_find(tree, &last, &end, err) != STATUS_OK))
		return err->code;
	if (from.rank < end.rank)
		*out = (struct tree_range){.from = from.rank, .end = end.rank};
	return STATUS_OK;
}

enum status
sorted_set_find_range(const struct tree *tree,
    const struct sorted_set_range *range, struct tree_range *out,
    struct error *err)
{
	uint64_t offset;
	uint64_t count;

	*out = (struct tree_range){0};
	if (sorted_set_range_is_by_rank(range))
		find_ranks(tree->count, range, out);
	else if (find_bounds(tree, range, out, err) != STATUS_OK)
		return err->code;
	offset = u64_min(range->offset, out->end - out->from);
	count = out->end - out->from - offset;
	if (range->has_limit)
		count = u64_min(count, range->limit);
	out->from = range->is_backwards ? out->end - offset - count
					: out->from + offset;
	out->end = out->from + count;
	out->is_backwards = range->is_backwards;
	return STATUS_OK;
}

/* The table of operations */

/* A score is never NaN. A range has two bounds, unless it is by rank. */
static bool
is_valid_mutation(const struct ordered_change *change, uint64_t count)
{
	bool has_bounds =
	    (change->flags & (ZSET_BY_SCORE | ZSET_BY_MEMBER)) != 0;
	struct slice rest = change->elements;
	struct element element;

	while (rest.size > 0 && element_take(&rest, VALUE_SORTED_SET, &element))
		if (isnan(score_load(element.value)))
			return false;
	return change->op != ORDERED_CUT || count == (has_bounds ? 2 : 0);
}

/* A member may have megabytes, so the key has only a distinguishing prefix. */
static struct element
separator(
    const struct element *a, const struct element *b, struct arena *memory)
{
	struct element key = *b;
	size_t same = 0;

	if (score_load(a->value) < score_load(b->value)) {
		key.member = SLICE_EMPTY;
		return key;
	}
	while (same < a->member.size && same < b->member.size &&
	    a->member.data[same] == b->member.data[same])
		same++;
	if (same < b->member.size)
		key.member.size = same + 1;
	return key;
}

static struct element
first_key(const struct element *first)
{
	return (struct element){.value = first->value};
}

/* clang-format off */
const struct type_encoding sorted_set_encoding = {
	.ops[ORDERED_PUT] = {
	    .growth = mutation_growth_elements,
	    .command = {"zadd", MUTATION_WRITE, "zadd"},
	    .variants[0] = {ZSET_ADD,
		{"zincrby", MUTATION_READ_WRITE, "zincr"}},
	    .is_splittable = true, .elements_min = 1,
	    .elements_max = UINT64_MAX},
	.ops[ORDERED_TAKE] = {
	    .growth = mutation_growth_none,
	    .command = {"zpopmin", MUTATION_READ_WRITE, "zpopmin"},
	    .variants[0] = {TAKE_LAST,
		{"zpopmax", MUTATION_READ_WRITE, "zpopmax"}},
	    .drains = true},
	.ops[ORDERED_REMOVE] = {
	    .growth = mutation_growth_none,
	    .command = {"zrem", MUTATION_WRITE, "zrem"},
	    .is_splittable = true, .drains = true, .elements_min = 1,
	    .elements_max = UINT64_MAX, .edits_middle = true},
	.ops[ORDERED_CUT] = {
	    .growth = mutation_growth_none,
	    .command = {"zremrangebyrank", MUTATION_WRITE, "zremrangebyrank"},
	    .variants[0] = {ZSET_BY_MEMBER,
		{"zremrangebylex", MUTATION_WRITE, "zremrangebylex"}},
	    .variants[1] = {ZSET_BY_SCORE,
		{"zremrangebyscore", MUTATION_WRITE, "zremrangebyscore"}},
	    .elements_max = 2},
	.ops[ORDERED_READ] = {
	    .growth = mutation_growth_none,
	    .command = {"zrange", MUTATION_READ, MUTATION_NO_EVENT}},
	.ops[ORDERED_REPLACE] = {
	    .growth = mutation_growth_elements,
	    .command = {"zadd", MUTATION_OVERWRITE, "zadd"},
	    .elements_max = UINT64_MAX},
	.event_class = 'z',
	.is_valid = is_valid_mutation,
	.compare = sorted_set_compare,
	.separator = separator,
	.first_key = first_key,
};
/* clang-format on */
