#include "frontend/core/store/element_walk.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/types/hash_fields.h"

/* A cursor has this much of a member. Its rank decides among equal ones. */
#define CURSOR_MEMBER_BYTES 256u

/* Encoded as the type, the rank as a varint, and the key. */
struct cursor {
	uint64_t rank;
	/*
	 * Sorted set: score and member. Stream: id. For both, empty is the end.
	 * Large list: its origin and its version. Inline list: its neighbors.
	 */
	struct slice key;
};

struct walker {
	struct value_tree *value;
	const struct element_walk *walk;
	size_t steps;
	size_t bytes;
	bool is_full;
	uint64_t boundary; /* up to which the walk has come */
	struct walked_element *bucket; /* the sorted elements of one bucket */
};

void
page_bounds_deinit(struct page_bounds *bounds)
{
	buffer_deinit(&bounds->next);
	buffer_deinit(&bounds->previous);
}

static bool
is_hashed(const struct value_view *view)
{
	return !value_type_is_ordered(view->type);
}

uint64_t
element_walk_count(struct value_tree *value)
{
	return value->view.type == VALUE_STREAM
	    ? stream_count(value_tree_open(value))
	    : value->view.count;
}

/* Cursors */

/* Returns the net number of elements pushed on the left, and the version. */
static uint64_t
list_origin(const struct value_view *view, uint64_t *version)
{
	struct list_hints state = value_view_list_state(view);

	*version = state.version;
	return (uint64_t)list_past_shift(&(struct list_past){0}, &state.past);
}

/*
 * An inline list has no history, so a boundary is known by its neighbors: the
 * checksums of the elements before and after it, or zero at an end. Given those
 * of one boundary, returns those of the next.
 */
static uint64_t
next_neighbors(struct packed *rest, uint64_t neighbors)
{
	struct element element;

	return neighbors << 32 |
	    (packed_next(rest, &element) ? checksum32(element.member, 0) : 0);
}

static uint64_t
neighbors_at(struct packed list, uint64_t rank)
{
	uint64_t neighbors = 0;

	for (uint64_t i = 0; i <= rank; i++)
		neighbors = next_neighbors(&list, neighbors);
	return neighbors;
}

void
element_walk_append_cursor(const struct value_view *view,
    const struct walked_element *walked, struct buffer *out)
{
	struct slice member = walked->element.member;
	uint64_t version;

	buffer_append_byte(out, (uint8_t)view->type);
	varint_append(out, walked->rank);
	if (view->type == VALUE_LIST && !view->is_large) {
		u64_append(out, neighbors_at(view->packed, walked->rank));
	} else if (view->type == VALUE_LIST) {
		u64_append(out, list_origin(view, &version));
		u64_append(out, version);
	} else if (!is_hashed(view)) {
		if (view->type == VALUE_SORTED_SET)
			buffer_append_slice(out, walked->element.value);
		member.size = u64_min(member.size, CURSOR_MEMBER_BYTES);
		buffer_append_slice(out, member);
	}
}

static bool
decode_cursor(struct slice bytes, enum value_type type, struct cursor *out)
{
	struct slice head;

	if (!bytes_take(&bytes, 1, &head) || head.data[0] != type ||
	    !varint_take(&bytes, &out->rank) || out->rank > VALUE_CURSOR_END)
		return false;
	out->key = bytes;
	switch (type) {
	case VALUE_LIST:
		return bytes.size == sizeof(uint64_t) ||
		    bytes.size == 2 * sizeof(uint64_t);
	case VALUE_STREAM:
		return bytes.size == 0 || bytes.size == STREAM_ID_BYTES;
	case VALUE_SORTED_SET:
		return bytes.size == 0 || bytes.size >= SCORE_BYTES;
	default:
		return bytes.size == 0;
	}
}

/*
 * Finds the nearest of the boundaries that have the most of the cursor's
 * neighbors. Leaves *rank unchanged if both neighbors are gone.
 */
static void
find_inline_rank(
    const struct value_view *view, const struct cursor *cursor, uint64_t *rank)
{
	struct packed rest = view->packed;
	uint64_t neighbors = 0;
	uint64_t nearest = 0;
	int most = 0;

	for (uint64_t i = 0; i <= view->count; i++) {
		uint64_t distance =
		    u64_max(i, cursor->rank) - u64_min(i, cursor->rank);
		uint64_t changes;
		int kept;

		neighbors = next_neighbors(&rest, neighbors);
		changes = neighbors ^ u64_load(cursor->key.data);
		kept = (changes >> 32 == 0) + ((uint32_t)changes == 0);
		if (kept > most || (kept == most && distance < nearest)) {
			most = kept;
			nearest = distance;
			*rank = i;
		}
	}
}

static uint64_t
find_large_rank(const struct value_view *view, const struct cursor *cursor)
{
	uint64_t version;
	uint64_t shift =
	    list_origin(view, &version) - u64_load(cursor->key.data);

	if (version != u64_load(cursor->key.data + sizeof(uint64_t)))
		return cursor->rank;
	return (int64_t)shift < 0 ? u64_excess(cursor->rank, 0 - shift)
				  : cursor->rank + shift;
}

static void
find_list_rank(
    const struct value_view *view, const struct cursor *cursor, uint64_t *rank)
{
	bool was_large = cursor->key.size > sizeof(uint64_t);

	if (was_large != view->is_large)
		*rank = cursor->rank;
	else if (was_large)
		*rank = find_large_rank(view, cursor);
	else
		find_inline_rank(view, cursor, rank);
}

static enum status
find_scored_rank(const struct tree *tree, const struct cursor *cursor,
    uint64_t *rank, struct error *err)
{
	struct tree_target target = {
	    .element.member = cursor->key, .order = TREE_BY_BOTH};
	struct slice *member = &target.element.member;
	struct tree_position first;
	struct tree_position end = {0};
	struct buffer bound = {0};
	enum status status;

	(void)bytes_take(member, SCORE_BYTES, &target.element.value);
	if (tree_find(tree, &target, &first, err) != STATUS_OK)
		return err->code;
	*rank = first.rank;
	if (member->size < CURSOR_MEMBER_BYTES)
		return STATUS_OK;
	buffer_append_prefix_end(&bound, *member);
	*member = buffer_slice(&bound);
	if (member->size == 0) {
		target.order = TREE_BY_SCORE;
		target.is_behind = true;
	}
	status = tree_find(tree, &target, &end, err);
	buffer_deinit(&bound);
	*rank = u64_max(*rank, u64_min(cursor->rank, u64_excess(end.rank, 1)));
	return status;
}

/* Moves *start to the rank, or the hash, at which a cursor is now. */
static enum status
resolve_cursor(const struct value_tree *value, struct slice bytes,
    uint64_t *start, struct error *err)
{
	const struct value_view *view = &value->view;
	struct cursor cursor;

	if (!decode_cursor(bytes, view->type, &cursor))
		return error_set(err, STATUS_INVALID,
		    "the cursor is not one of a %s; start again without it",
		    value_type_name(view->type));
	if (is_hashed(view))
		*start = cursor.rank;
	else if (cursor.key.size == 0)
		*start = UINT64_MAX;
	else if (view->type == VALUE_LIST)
		find_list_rank(view, &cursor, start);
	else if (view->type == VALUE_SORTED_SET)
		return find_scored_rank(&value->tree, &cursor, start, err);
	else
		return stream_rank(
		    &value->tree, stream_id_load(cursor.key.data), start, err);
	return STATUS_OK;
}

static enum status
append_boundary(const struct value_tree *value, uint64_t rank, uint64_t end,
    struct buffer *out, struct error *err)
{
	const struct value_view *view = &value->view;
	struct walked_element walked = {.rank = rank};

	if (!is_hashed(view) && view->type != VALUE_LIST && rank < end &&
	    tree_at(&value->tree, rank, &walked.element, err) != STATUS_OK)
		return err->code;
	element_walk_append_cursor(view, &walked, out);
	return STATUS_OK;
}

/* Walking */

static void
visit_element(struct walker *walker, const struct walked_element *walked)
{
	const struct element_walk *walk = walker->walk;

	walker->bytes +=
	    walked->element.member.size + walked->element.value.size;
	walker->boundary = walked->rank + !walk->is_reverse;
	if (!walk->visit(walk->context, walked) ||
	    ++walker->steps >= ELEMENT_WALK_STEPS_MAX ||
	    walker->bytes >= ELEMENT_WALK_BYTES_MAX)
		walker->is_full = true;
}

static bool
visit_ranked(void *context, uint64_t rank, const struct element *element)
{
	struct walker *walker = context;

	visit_element(walker, &(struct walked_element){*element, rank, 0});
	return !walker->is_full;
}

static enum status
walk_tree(struct walker *walker, uint64_t count, struct error *err)
{
	struct tree_range range = {walker->boundary, count, false};

	if (walker->walk->is_reverse)
		range = (struct tree_range){0, walker->boundary, true};
	if (range.from == range.end)
		return STATUS_OK;
	return tree_visit(
	    &walker->value->tree, &range, visit_ranked, walker, err);
}

static int
compare_hashes(const void *a, const void *b)
{
	const struct walked_element *x = a;
	const struct walked_element *y = b;

	return (x->rank > y->rank) - (x->rank < y->rank);
}

/* Collects the live elements of a page in their order; returns their number. */
static size_t
collect_bucket(struct walker *walker, struct packed rest)
{
	const struct value_view *view = &walker->value->view;
	struct element element;
	size_t count = 0;

	while (packed_next(&rest, &element)) {
		struct hash_field field = {
		    .name = element.member, .value = element.value};

		if (rest.type == VALUE_TIMED_HASH &&
		    (!hash_field_decode(rest.type, &element, &field) ||
			hash_field_is_expired(&field, view->buckets.now_ms)))
			continue;
		walker->bucket =
		    array_grow(walker->bucket, count, sizeof(*walker->bucket));
		walker->bucket[count++] = (struct walked_element){
		    {field.name, field.value},
		    view->is_large ? value_view_cursor(view, field.name) : 0,
		    hash_field_deadline(
			field.deadline_ms, view->buckets.now_ms)};
	}
	if (view->is_large && count > 1)
		qsort(walker->bucket, count, sizeof(*walker->bucket),
		    compare_hashes);
	return count;
}

/*
 * Visits a bucket from the boundary on. Returns false at the first element that
 * belongs to the next page. Members with equal hashes stay in one page.
 */
static bool
visit_bucket(struct walker *walker, struct packed elements)
{
	bool is_reverse = walker->walk->is_reverse;
	size_t count = collect_bucket(walker, elements);
	uint64_t start = walker->boundary;

	for (size_t i = 0; i < count; i++) {
		const struct walked_element *walked =
		    &walker->bucket[is_reverse ? count - 1 - i : i];

		if (is_reverse ? walked->rank >= start : walked->rank < start)
			continue;
		if (walker->is_full &&
		    walked->rank + !is_reverse != walker->boundary)
			return false;
		visit_element(walker, walked);
	}
	return true;
}

static enum status
walk_buckets(struct walker *walker, struct error *err)
{
	const struct value_view *view = &walker->value->view;
	bool is_reverse = walker->walk->is_reverse;
	struct buffer memory = {0};
	struct page_request request = {.is_reverse = is_reverse,
	    .count_max = PAGE_FIELDS_MAX,
	    .bytes_max = PAGE_FIELD_BYTES_MAX,
	    .memory = &memory};
	enum status status = STATUS_OK;
	struct value_page page;

	while (walker->boundary != (is_reverse ? 0 : VALUE_CURSOR_END) &&
	    walker->steps < ELEMENT_WALK_STEPS_MAX) {
		request.cursor = (uint32_t)(walker->boundary - is_reverse);
		status = value_view_page(view, &request, &page, err);
		if (status != STATUS_OK)
			break;
		walker->steps += page.lookups;
		if (!visit_bucket(walker, page.rest))
			break;
		walker->boundary = page.next;
	}
	if (status == STATUS_COLD && !is_reverse)
		value_view_prefetch(view, request.cursor);
	buffer_deinit(&memory);
	return status;
}

/* Finds the boundary at which the walk starts, from 0 to `end`. */
static enum status
find_start(
    struct walker *walker, uint64_t count, uint64_t end, struct error *err)
{
	const struct element_walk *walk = walker->walk;
	const struct value_tree *value = walker->value;
	uint64_t edge = walk->is_reverse ? end : 0;
	enum status status = STATUS_OK;
	uint64_t start = edge;

	if (walk->cursor.size > 0)
		status = resolve_cursor(value, walk->cursor, &start, err);
	else if (walk->id != NULL && value->view.type == VALUE_STREAM)
		status = stream_rank(&value->tree, *walk->id, &start, err);
	else if (walk->member.data != NULL && is_hashed(&value->view) &&
	    value->view.is_large)
		start = value_view_cursor(&value->view, walk->member);
	else if (walk->position != NULL)
		start = *walk->position >= count
		    ? end
		    : *walk->position * end / count;
	if (is_hashed(&value->view) && !value->view.is_large)
		start = edge;
	walker->boundary = u64_min(start, end);
	return status;
}

enum status
element_walk_run(struct value_tree *value, const struct element_walk *walk,
    struct page_bounds *out, struct error *err)
{
	struct walker walker = {.value = value, .walk = walk};
	bool has_buckets = is_hashed(&value->view);
	enum status status;
	uint64_t start;
	uint64_t end;

	if (value_view_count(&value->view, err) != STATUS_OK)
		return err->code;
	if (!has_buckets)
		(void)value_tree_open(value);
	out->count = element_walk_count(value);
	end = has_buckets ? VALUE_CURSOR_END : out->count;
	if (find_start(&walker, out->count, end, err) != STATUS_OK)
		return err->code;
	start = walker.boundary;
	out->position = has_buckets ? start * out->count / end : start;
	out->is_estimate = has_buckets && start > 0 && start < end;
	status = has_buckets ? walk_buckets(&walker, err)
			     : walk_tree(&walker, end, err);
	mem_free(walker.bucket);
	if (status == STATUS_OK &&
	    walker.boundary != (walk->is_reverse ? 0 : end))
		status = append_boundary(
		    value, walker.boundary, end, &out->next, err);
	if (status == STATUS_OK && start != (walk->is_reverse ? end : 0))
		status =
		    append_boundary(value, start, end, &out->previous, err);
	return status;
}
