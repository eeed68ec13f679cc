#include "frontend/core/eviction/lasting_ranges.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"

struct lasting_range {
	struct key_range bounds;
	uint8_t names[]; /* to which the bounds point */
};

static size_t
name_bytes(const struct key_range *bounds)
{
	return bounds->start.size + bounds->end.size;
}

/* Returns NULL for an empty range. */
static struct lasting_range *
create_range(struct slice start, struct slice end)
{
	struct lasting_range *range;

	if (slice_compare(start, end) >= 0)
		return NULL;
	range = mem_new(sizeof(*range) + start.size + end.size);
	memcpy(range->names, start.data, start.size);
	memcpy(range->names + start.size, end.data, end.size);
	range->bounds.start = slice_of(range->names, start.size);
	range->bounds.end = slice_of(range->names + start.size, end.size);
	return range;
}

/* Puts `range`, which may be NULL, in place of those from `first` to `end`. */
static void
splice(struct lasting_ranges *set, size_t first, size_t end,
    struct lasting_range *range)
{
	size_t count = set->count - (end - first);
	size_t added;

	for (size_t i = first; i < end; i++) {
		set->bytes -= name_bytes(&set->ranges[i]->bounds);
		mem_free(set->ranges[i]);
	}
	added = range != NULL && count < LASTING_RANGES_MAX &&
	    set->bytes + name_bytes(&range->bounds) <= LASTING_BYTES_MAX;
	set->ranges = array_reserve(set->ranges, count, &set->capacity, 16,
	    sizeof(struct lasting_range *));
	if (first + added != end)
		memmove(&set->ranges[first + added], &set->ranges[end],
		    (set->count - end) * sizeof(struct lasting_range *));
	set->count = count + added;
	if (added == 0) {
		mem_free(range);
		return;
	}
	set->ranges[first] = range;
	set->bytes += name_bytes(&range->bounds);
}

void
lasting_ranges_deinit(struct lasting_ranges *set)
{
	for (size_t i = 0; i < set->count; i++)
		mem_free(set->ranges[i]);
	mem_free(set->ranges);
	*set = (struct lasting_ranges){0};
}

/* Returns the index of the first range that ends after the name. */
static size_t
search(const struct lasting_ranges *set, struct slice name)
{
	size_t low = 0;
	size_t high = set->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (slice_compare(set->ranges[middle]->bounds.end, name) > 0)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

bool
lasting_ranges_find(
    const struct lasting_ranges *set, struct slice name, struct key_range *out)
{
	size_t index = search(set, name);

	if (index == set->count ||
	    slice_compare(set->ranges[index]->bounds.start, name) > 0)
		return false;
	*out = set->ranges[index]->bounds;
	return true;
}

void
lasting_ranges_replace(struct lasting_ranges *set, struct slice from,
    const struct key_range *range)
{
	size_t first = search(set, from);
	size_t end = first;

	while (end < set->count &&
	    slice_compare(set->ranges[end]->bounds.start, range->end) < 0)
		end++;
	splice(set, first, end, create_range(range->start, range->end));
}

void
lasting_ranges_exclude(struct lasting_ranges *set, struct slice name)
{
	struct buffer successor = {0};
	struct lasting_range *after;
	struct key_range old;
	size_t index;

	if (!lasting_ranges_find(set, name, &old))
		return;
	index = search(set, name);
	buffer_append_slice(&successor, name);
	buffer_append_byte(&successor, 0);
	after = create_range(buffer_slice(&successor), old.end);
	buffer_deinit(&successor);
	splice(set, index, index + 1, create_range(old.start, name));
	index = search(set, name);
	splice(set, index, index, after);
}
