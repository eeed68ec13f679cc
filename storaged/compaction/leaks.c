#include "storaged/compaction/leaks.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "storaged/manifest/table_file.h"

void
leaks_deinit(struct leaks *leaks)
{
	mem_free(leaks->versions);
	*leaks = (struct leaks){0};
}

bool
leaks_is_expired_bucket(const struct key_spaces *spaces,
    const struct entry *entry, uint64_t clock_ms)
{
	return entry->kind == ENTRY_PUT && entry->type == VALUE_HASH &&
	    key_space_database(spaces, entry->key) == ELEMENTS_DATABASE &&
	    hash_has_deadlines(entry->type, entry->value) &&
	    hash_is_expired(entry->value, clock_ms);
}

/* Compares a stored key with a key of ELEMENTS_DATABASE. */
static int
compare_stored(
    const struct leaks *leaks, struct slice stored, struct large_key key)
{
	struct arena memory = {0};
	struct slice placed;
	int order;

	CHECK(key_space_place(&leaks->spaces, ELEMENTS_DATABASE,
	    large_key_slice(&key), &memory, &placed));
	order = slice_compare(stored, placed);
	arena_deinit(&memory);
	return order;
}

bool
leaks_contain(
    const struct leaks *leaks, const struct entry *entry, uint64_t clock_ms)
{
	size_t low = 0;
	size_t high = leaks->count;
	uint64_t version;

	if (!leaks_is_expired_bucket(&leaks->spaces, entry, clock_ms) ||
	    !large_key_version(
		key_space_strip(&leaks->spaces, ELEMENTS_DATABASE, entry->key),
		&version))
		return false;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (leaks->versions[middle] < version)
			low = middle + 1;
		else
			high = middle;
	}
	return low < leaks->count && leaks->versions[low] == version;
}

bool
leaks_overlap(const struct leaks *leaks, const struct table_file *table)
{
	size_t low = 0;
	size_t high = leaks->count;

	/* Finds the first version whose keys do not end before the table. */
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (compare_stored(leaks, table_file_first_key(table),
			large_owner_key(leaks->versions[middle] + 1)) >= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < leaks->count &&
	    (table->summary.last_unbounded ||
		compare_stored(leaks, table_file_last_key(table),
		    large_owner_key(leaks->versions[low])) > 0);
}
