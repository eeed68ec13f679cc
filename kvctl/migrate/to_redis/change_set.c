#include "kvctl/migrate/to_redis/change_set.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"

void
change_set_add_key(struct change_set *set, uint8_t database, struct slice key)
{
	const struct named *named;

	CHECK(!set->is_sorted);
	if (name_table_find(&set->names, database, key) != NULL)
		return;
	named = name_table_add(&set->names, database, key, sizeof(*named));
	/* With its place in the table's list, and in a chain. */
	set->name_bytes += sizeof(*named) + key.size + 2 * sizeof(named);
	set->keys = array_grow(set->keys, set->key_count, sizeof(set->keys[0]));
	set->keys[set->key_count++] =
	    (struct changed_key){database, named->name};
}

void
change_set_add_range(struct change_set *set, const struct changed_range *range)
{
	for (uint32_t i = set->range_begun; i < set->range_count; i++) {
		const struct changed_range *other = &set->ranges[i];

		if (other->database == range->database &&
		    slice_equal(other->start, range->start) &&
		    slice_equal(other->end, range->end))
			return;
	}
	set->ranges = mem_resize(
	    set->ranges, (set->range_count + 1) * sizeof(set->ranges[0]));
	set->ranges[set->range_count++] = (struct changed_range){
	    range->database, arena_dup(&set->memory, range->start),
	    arena_dup(&set->memory, range->end)};
}

static int
compare_keys(const void *a, const void *b)
{
	const struct changed_key *first = a;
	const struct changed_key *second = b;

	return first->database != second->database
	    ? first->database - second->database
	    : slice_compare(first->key, second->key);
}

void
change_set_sort(struct change_set *set)
{
	if (set->key_count > 0)
		qsort(set->keys, set->key_count, sizeof(set->keys[0]),
		    compare_keys);
	set->is_sorted = true;
}

size_t
change_set_bytes(const struct change_set *set)
{
	return set->memory.size_bytes + set->name_bytes +
	    set->names.count * sizeof(set->keys[0]) +
	    set->range_count * sizeof(set->ranges[0]);
}

void
change_set_clear(struct change_set *set)
{
	mem_free(set->keys);
	name_table_deinit(&set->names);
	mem_free(set->ranges);
	arena_deinit(&set->memory);
	*set = (struct change_set){0};
}
