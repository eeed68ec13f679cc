#include "workers/indexer/routes.h"

#include "common/base/array.h"
#include "common/base/text.h"

struct route {
	const struct key_range *span; /* which starts with the prefix */
	struct index *index;
};

void
routes_deinit(struct routes *routes)
{
	mem_free(routes->sorted);
}

/* Returns how many of the first `count` routes sort up to the key. */
static size_t
count_up_to(const struct routes *routes, size_t count, unsigned database,
    struct slice key)
{
	size_t low = 0;

	while (low < count) {
		size_t middle = (low + count) / 2;
		const struct route *route = &routes->sorted[middle];

		if (route->index->database != database
			? route->index->database < database
			: slice_compare(route->span->start, key) <= 0)
			low = middle + 1;
		else
			count = middle;
	}
	return low;
}

void
routes_add(struct routes *routes, struct index *index)
{
	for (size_t i = 0; i < index->span_count; i++) {
		struct route route = {&index->spans[i], index};
		size_t at = count_up_to(
		    routes, routes->count, index->database, route.span->start);

		routes->sorted =
		    array_grow(routes->sorted, routes->count, sizeof(route));
		memmove(&routes->sorted[at + 1], &routes->sorted[at],
		    (routes->count++ - at) * sizeof(route));
		routes->sorted[at] = route;
	}
}

void
routes_remove(struct routes *routes, const struct index *index)
{
	size_t kept = 0;

	for (size_t i = 0; i < routes->count; i++)
		if (routes->sorted[i].index != index)
			routes->sorted[kept++] = routes->sorted[i];
	routes->count = kept;
}

/* Each earlier prefix of the key is also one of the route that was found. */
bool
routes_note_change(const struct routes *routes, const struct change *change)
{
	unsigned database = change->database;
	size_t count = routes->count;
	struct slice start = change->key;
	bool is_found = false;

	while ((count = count_up_to(routes, count, database, start)) > 0) {
		const struct route *route = &routes->sorted[--count];

		if (route->index->database != database)
			break;
		start.size =
		    text_common_size(start, route->span->start, SIZE_MAX);
		if (start.size == route->span->start.size) {
			index_note_change(route->index, change);
			is_found = true;
		}
	}
	return is_found;
}

bool
range_narrow(struct key_range *range, unsigned database,
    const struct key_spaces *spaces, const struct key_range *stored)
{
	struct arena memory = {0};
	struct key_range own;
	bool overlaps =
	    key_space_range(spaces, database, range, &memory, &own) &&
	    key_ranges_overlap(&own, stored);

	if (overlaps && slice_compare(stored->start, own.start) > 0)
		range->start = key_space_strip(spaces, database, stored->start);
	if (overlaps && stored->end.size > 0 &&
	    key_is_before_end(stored->end, own.end))
		range->end = key_space_strip(spaces, database, stored->end);
	arena_deinit(&memory);
	return overlaps;
}

void
routes_note_range(const struct routes *routes, const struct key_spaces *spaces,
    const struct key_range *stored)
{
	for (size_t i = 0; i < routes->count; i++) {
		const struct route *route = &routes->sorted[i];
		struct key_range range = *route->span;

		if (range_narrow(
			&range, route->index->database, spaces, stored))
			index_note_range(route->index, &range);
	}
}

void
routes_fill_filter(const struct routes *routes, struct key_filter *filter)
{
	memset(filter->nodes, 0, sizeof(filter->nodes));
	for (size_t i = 0; i < routes->count; i++)
		key_filter_add(filter,
		    (uint8_t)routes->sorted[i].index->database,
		    routes->sorted[i].span->start);
}
