#include "frontend/core/store/list_ref.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"

/* Bounds the time that a search takes from the event loop. */
#define SEARCH_BYTES_MAX (8u << 20)

/* The digests of consecutive elements, in the order in which they were read. */
struct digests {
	uint64_t *items;
	size_t count;
	size_t bytes_left;
};

/* The elements of a range that have a wanted digest. */
struct matches {
	uint64_t count;
	uint64_t rank; /* of the last one */
	bool is_complete; /* the whole range was searched */
};

static bool
append_digest(void *context, uint64_t rank, const struct element *element)
{
	struct digests *digests = context;

	digests->items =
	    array_grow(digests->items, digests->count, sizeof(uint64_t));
	digests->items[digests->count++] = hash64(element->member);
	digests->bytes_left =
	    u64_excess(digests->bytes_left, element->member.size);
	return digests->bytes_left > 0;
}

/* Appends the digests of a range, up to the element that reaches the limit. */
static enum status
read_digests(const struct value_tree *list, struct tree_range range,
    size_t bytes_max, struct digests *digests, struct error *err)
{
	digests->bytes_left = bytes_max;
	range.end = u64_min(range.end, list->tree.count);
	if (range.from >= range.end)
		return STATUS_OK;
	return tree_visit(&list->tree, &range, append_digest, digests, err);
}

static struct tree_range
range_before(uint64_t rank)
{
	return (struct tree_range){
	    u64_excess(rank, LIST_REF_RADIUS), rank, true};
}

static struct tree_range
range_from(const struct value_tree *list, uint64_t rank)
{
	return (struct tree_range){
	    rank, u64_min(rank + LIST_REF_RADIUS, list->tree.count), false};
}

static enum status
find_matches(const struct value_tree *list, struct tree_range range,
    uint64_t digest, struct matches *out, struct error *err)
{
	struct digests digests = {0};
	enum status status =
	    read_digests(list, range, SEARCH_BYTES_MAX, &digests, err);

	*out = (struct matches){
	    .is_complete = digests.count == range.end - range.from};
	for (size_t i = 0; i < digests.count; i++) {
		if (digests.items[i] != digest)
			continue;
		out->count++;
		out->rank =
		    range.is_backwards ? range.end - 1 - i : range.from + i;
	}
	mem_free(digests.items);
	return status;
}

static enum status
checksum_range(const struct value_tree *list, uint64_t from, uint64_t count,
    uint64_t *checksum, struct error *err)
{
	struct digests digests = {0};
	enum status status =
	    read_digests(list, (struct tree_range){from, from + count, false},
		SEARCH_BYTES_MAX, &digests, err);

	*checksum = 0;
	for (size_t i = 0; i < digests.count; i++) {
		uint8_t bytes[sizeof(uint64_t)];

		u64_store(bytes, digests.items[i]);
		*checksum =
		    checksum64(slice_of(bytes, sizeof(bytes)), *checksum);
	}
	mem_free(digests.items);
	return status;
}

/* Returns a reference that has only the list's state, without its checksum. */
static struct list_ref
state_of(const struct value_tree *list)
{
	struct list_ref state = {
	    .sequence = list->view.sequence, .count = list->tree.count};

	if (list->view.is_large) {
		struct list_hints hints = value_view_list_state(&list->view);

		state.version = hints.version;
		state.origin = (uint64_t)list_past_shift(
		    &(struct list_past){0}, &hints.past);
		state.middle = hints.past.middle;
	}
	return state;
}

/* Making references */

static int
compare_digests(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a;
	uint64_t y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* The digests are sorted, and contain `digest`. */
static bool
occurs_once(const struct digests *digests, uint64_t digest)
{
	const uint64_t *first = digests->items;
	const uint64_t *last = first + digests->count - 1;
	const uint64_t *found = bsearch(
	    &digest, first, digests->count, sizeof(digest), compare_digests);

	return (found == first || found[-1] != digest) &&
	    (found == last || found[1] != digest);
}

enum status
list_refs_make(const struct value_tree *list, const uint64_t *ranks,
    size_t count, struct list_ref *out, struct error *err)
{
	struct list_ref state = state_of(list);
	struct digests digests = {0};
	struct tree_range page = {0};

	if (count == 0)
		return STATUS_OK;
	page.from = u64_min(ranks[0], ranks[count - 1]);
	page.end = u64_max(ranks[0], ranks[count - 1]) + 1;
	/* The page comes first, so that its digests are indexed by rank. */
	if (read_digests(list, page, SIZE_MAX, &digests, err) != STATUS_OK ||
	    read_digests(list, range_before(page.from), SEARCH_BYTES_MAX,
		&digests, err) != STATUS_OK ||
	    read_digests(list, range_from(list, page.end), SEARCH_BYTES_MAX,
		&digests, err) != STATUS_OK ||
	    (!list->view.is_large &&
		checksum_range(list, 0, state.count, &state.checksum, err) !=
		    STATUS_OK)) {
		mem_free(digests.items);
		return err->code;
	}
	for (size_t i = 0; i < count; i++) {
		out[i] = state;
		out[i].rank = ranks[i];
		out[i].digest = digests.items[ranks[i] - page.from];
	}
	qsort(digests.items, digests.count, sizeof(uint64_t), compare_digests);
	for (size_t i = 0; i < count; i++)
		out[i].is_unique = occurs_once(&digests, out[i].digest);
	mem_free(digests.items);
	return STATUS_OK;
}

void
list_ref_encode(const struct list_ref *ref, struct buffer *out)
{
	const uint64_t numbers[] = {ref->is_unique, ref->rank, ref->digest,
	    ref->sequence, ref->count, ref->checksum, ref->version, ref->origin,
	    ref->middle};

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		varint_append(out, numbers[i]);
}

bool
list_ref_decode(struct slice bytes, struct list_ref *out)
{
	uint64_t is_unique;
	uint64_t *const numbers[] = {&is_unique, &out->rank, &out->digest,
	    &out->sequence, &out->count, &out->checksum, &out->version,
	    &out->origin, &out->middle};

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (!varint_take(&bytes, numbers[i]))
			return false;
	out->is_unique = is_unique == 1;
	return bytes.size == 0 && is_unique <= 1 && out->rank < out->count &&
	    out->count <= TREE_ELEMENTS_MAX;
}

/* Resolving references */

/* Checks the only rank that the element can have. */
static enum status
locate_at(const struct value_tree *list, const struct list_ref *ref,
    uint64_t rank, struct list_location *out, struct error *err)
{
	struct element element;

	*out = (struct list_location){LIST_MATCH_GONE, rank};
	/* The rank of an element popped from the left has wrapped around. */
	if (rank >= list->tree.count)
		return STATUS_OK;
	if (tree_at(&list->tree, rank, &element, err) != STATUS_OK)
		return err->code;
	if (hash64(element.member) == ref->digest)
		out->match = LIST_MATCH_FOUND;
	return STATUS_OK;
}

static enum status
locate_by_content(const struct value_tree *list, const struct list_ref *ref,
    uint64_t expected, struct list_location *out, struct error *err)
{
	uint64_t rank =
	    (int64_t)expected < 0 ? 0 : u64_min(expected, list->tree.count);
	const struct tree_range left = range_before(rank);
	const struct tree_range right = range_from(list, rank);
	struct matches before;
	struct matches after;

	if (find_matches(list, left, ref->digest, &before, err) != STATUS_OK ||
	    find_matches(list, right, ref->digest, &after, err) != STATUS_OK)
		return err->code;
	*out = (struct list_location){
	    LIST_MATCH_UNCERTAIN, before.count > 0 ? before.rank : after.rank};
	if (before.count + after.count == 1 && ref->is_unique)
		out->match = LIST_MATCH_FOUND;
	else if (before.count + after.count == 0 && before.is_complete &&
	    after.is_complete && left.from == 0 &&
	    right.end == list->tree.count)
		out->match = LIST_MATCH_GONE;
	return STATUS_OK;
}

/* Leaves *out unchanged unless an inline list has only grown at one end. */
static enum status
locate_in_grown_list(const struct value_tree *list, const struct list_ref *ref,
    bool is_removal, struct list_location *out, struct error *err)
{
	uint64_t added = list->tree.count - ref->count;
	const struct tree_range run = {ref->rank, ref->rank + added + 1, false};
	struct matches equal;
	uint64_t start;
	uint64_t end;

	if (ref->version != 0 || ref->count > LIST_REF_RADIUS ||
	    list->tree.count < ref->count)
		return STATUS_OK;
	if (checksum_range(list, 0, ref->count, &start, err) != STATUS_OK ||
	    checksum_range(list, added, ref->count, &end, err) != STATUS_OK)
		return err->code;
	if (start != ref->checksum)
		return end == ref->checksum
		    ? locate_at(list, ref, ref->rank + added, out, err)
		    : STATUS_OK;
	if (end != ref->checksum || added == 0)
		return locate_at(list, ref, ref->rank, out, err);
	/* The list repeats itself, so either end may have grown. */
	if (!is_removal || added > LIST_REF_RADIUS)
		return STATUS_OK;
	if (find_matches(list, run, ref->digest, &equal, err) != STATUS_OK)
		return err->code;
	if (equal.count == added + 1)
		*out = (struct list_location){LIST_MATCH_FOUND, ref->rank};
	return STATUS_OK;
}

enum status
list_ref_locate(const struct value_tree *list, const struct list_ref *ref,
    bool is_removal, struct list_location *out, struct error *err)
{
	const struct list_ref now = state_of(list);
	bool has_history = ref->version != 0 && now.version == ref->version;
	/* A list that has become large has counted only since then. */
	uint64_t rank =
	    ref->rank + now.origin - (has_history ? ref->origin : 0);

	if (now.sequence == ref->sequence)
		return locate_at(list, ref, ref->rank, out, err);
	if (has_history && now.middle == ref->middle)
		return locate_at(list, ref, rank, out, err);
	if (locate_by_content(list, ref, rank, out, err) != STATUS_OK)
		return err->code;
	return out->match == LIST_MATCH_UNCERTAIN
	    ? locate_in_grown_list(list, ref, is_removal, out, err)
	    : STATUS_OK;
}

enum status
list_ref_find_lrem_count(const struct value_tree *list,
    const struct list_ref *ref, uint64_t rank, int64_t *count,
    struct error *err)
{
	const struct tree_range sides[] = {
	    {0, rank, true}, {rank + 1, list->tree.count, false}};

	*count = 0;
	for (size_t i = 0; i < 2 && *count == 0; i++) {
		struct matches equal;

		if (sides[i].end - sides[i].from > LIST_REF_RADIUS)
			continue;
		if (find_matches(list, sides[i], ref->digest, &equal, err) !=
		    STATUS_OK)
			return err->code;
		if (equal.is_complete && equal.count == 0)
			*count = i == 0 ? 1 : -1;
	}
	return STATUS_OK;
}
