/* Finding elements of a list by what they are, with hints or without. */
#include <stdlib.h>

#include "common/codec/append.h"
#include "common/engine/types/list_hints.h"
#include "common/engine/apply/collections/ordered_value.h"

/* Hints remain usable if at most this many elements were pushed since. */
#define PUSHED_MAX 65536u

struct search {
	struct slice wanted;
	uint64_t left; /* how many are still to be found */
	bool is_backwards;
	bool has_hints;
	struct list_matches *matches;
};

static void
add_match(struct search *search, uint64_t rank)
{
	struct list_matches *matches = search->matches;

	if (matches->count == 0 || rank < matches->first)
		matches->first = rank;
	if (rank >= matches->end)
		matches->end = rank + 1;
	/* The size of the command bounds what a search with hints finds. */
	if (matches->count++ < LIST_RANKS_MAX || search->has_hints)
		u64_append(&matches->ranks, rank);
	search->left--;
}

static bool
look_at(void *context, uint64_t rank, const struct element *element)
{
	struct search *search = context;

	if (!slice_equal(element->member, search->wanted))
		return true;
	add_match(search, rank);
	return search->left > 0;
}

static enum status
search_range(struct ordered *value, struct search *search,
    const struct tree_range *range, struct error *err)
{
	return search->left == 0
	    ? STATUS_OK
	    : tree_visit(&value->tree, range, look_at, search, err);
}

/* The ranks between the elements pushed at either end since the hints. */
struct known {
	struct list_hints hints;
	uint64_t from;
	uint64_t end;
};

/* Returns true if the hints are usable: the middle has not changed since. */
static bool
take_hints(const struct ordered *value, struct slice rest, struct known *known)
{
	const struct list_past *now = &value->large.past;
	const struct list_past *then = &known->hints.past;
	uint64_t count = value->tree.count;
	struct element element;
	uint64_t left;
	uint64_t right;

	if (!value->was_large || !element_take(&rest, VALUE_LIST, &element) ||
	    !list_hints_take(element.member, &known->hints) ||
	    known->hints.version != value->large.version ||
	    then->middle != now->middle ||
	    then->pushed_left > now->pushed_left ||
	    then->popped_left > now->popped_left ||
	    then->pushed_right > now->pushed_right)
		return false;
	left = now->pushed_left - then->pushed_left;
	right = now->pushed_right - then->pushed_right;
	known->from = left < count ? left : count;
	known->end = right < count - known->from ? count - right : known->from;
	return left + right <= PUSHED_MAX;
}

/*
 * Takes those that were found before. False in *is_enough if some are gone, and
 * others may have to take their place: all are wanted where `has_all`.
 */
static enum status
take_known(struct ordered *value, struct search *search, struct known *known,
    bool has_all, bool *is_enough, struct error *err)
{
	int64_t shift = list_past_shift(&known->hints.past, &value->large.past);
	struct slice ranks = known->hints.ranks;
	bool is_backwards = search->is_backwards;
	struct element element;
	uint64_t last = is_backwards ? UINT64_MAX : 0;
	uint64_t then;

	*is_enough = true;
	while (search->left > 0 && varint_take(&ranks, &then)) {
		uint64_t rank = then + (uint64_t)shift;

		/*
		 * Hints are untrusted: ranks must be in order, and not repeat.
		 */
		if (is_backwards ? then >= last : then < last) {
			*is_enough = false;
			return STATUS_OK;
		}
		last = is_backwards ? then : then + 1;
		if (rank < known->from || rank >= known->end) {
			*is_enough &= has_all;
			continue;
		}
		if (tree_at(&value->tree, rank, &element, err) != STATUS_OK)
			return err->code;
		if (!slice_equal(element.member, search->wanted)) {
			*is_enough = false;
			return STATUS_OK;
		}
		add_match(search, rank);
	}
	return STATUS_OK;
}

enum status
list_search(struct ordered *value, struct slice wanted, int64_t count,
    struct slice rest, struct list_matches *out, struct error *err)
{
	bool is_backwards = count < 0;
	uint64_t all = value->tree.count;
	struct search search = {.wanted = wanted,
	    .left = count == 0 ? UINT64_MAX
		: is_backwards ? -(uint64_t)count
			       : (uint64_t)count,
	    .is_backwards = is_backwards,
	    .matches = out};
	struct tree_range range = {0, all, is_backwards};
	struct known known = {0};
	bool is_enough;

	if (!take_hints(value, rest, &known))
		return search_range(value, &search, &range, err);
	search.has_hints = true;
	range = is_backwards ? (struct tree_range){known.end, all, true}
			     : (struct tree_range){0, known.from, false};
	if (search_range(value, &search, &range, err) != STATUS_OK ||
	    take_known(value, &search, &known, count == 0, &is_enough, err) !=
		STATUS_OK)
		return err->code;
	if (is_enough) {
		range = is_backwards
		    ? (struct tree_range){0, known.from, true}
		    : (struct tree_range){known.end, all, false};
		return search_range(value, &search, &range, err);
	}
	/* All over again, without them. */
	buffer_deinit(&out->ranks);
	*out = (struct list_matches){0};
	return list_search(value, wanted, count, SLICE_EMPTY, out, err);
}

enum status
list_search_back(struct ordered *value, struct slice wanted, uint64_t from,
    uint64_t end, struct list_matches *out, struct error *err)
{
	const struct tree_range range = {from, end, true};
	struct search search = {.wanted = wanted,
	    .left = LIST_RANKS_MAX,
	    .is_backwards = true,
	    .matches = out};

	return search_range(value, &search, &range, err);
}
