#include "storaged/compaction/coalesce.h"

#include "common/base/arithmetic.h"

#define INPUTS_MIN 4
/* A run of this length is merged whatever its sizes, to bound the count. */
#define INPUTS_FORCED 16
/* A merge maps all its inputs at once. */
#define INPUTS_MAX 256

#define TABLES_TOLERATED 256
#define SMALLEST_DIVISOR 32

uint64_t
coalesce_small_bytes(uint64_t total_bytes, uint64_t table_bytes)
{
	return u64_min(table_bytes / 2,
	    u64_max(table_bytes / SMALLEST_DIVISOR,
		total_bytes / TABLES_TOLERATED));
}

/* Returns how many tables from `first` on are worth merging, or 0. */
static size_t
count_mergeable(const struct level *level, size_t first, uint64_t small_bytes,
    uint64_t input_bytes_max)
{
	uint64_t largest = 0;
	uint64_t bytes = 0;
	size_t best = 0;

	for (size_t count = 1;
	     count <= INPUTS_MAX && first + count <= level->count; count++) {
		const struct table_file *table =
		    level->tables[first + count - 1];
		uint64_t size = table->summary.size_bytes;

		bytes += size;
		largest = u64_max(largest, size);
		if (table->damaged || size >= small_bytes ||
		    bytes > input_bytes_max)
			break;
		if (count >= INPUTS_FORCED ||
		    (count >= INPUTS_MIN && 2 * largest <= bytes))
			best = count;
	}
	return best;
}

struct pick
coalesce_pick(const struct catalog *catalog, uint64_t small_bytes,
    uint64_t input_bytes_max)
{
	struct pick pick = {.kind = PICK_NOTHING};

	for (unsigned i = 1; i < LEVEL_COUNT; i++) {
		const struct level *level = &catalog->levels[i];

		for (size_t first = 0; first < level->count; first++) {
			size_t count = count_mergeable(
			    level, first, small_bytes, input_bytes_max);

			if (count == 0)
				continue;
			pick = (struct pick){.kind = PICK_REWRITE,
			    .level = i,
			    .output_level = i};
			for (size_t t = first; t < first + count; t++)
				compaction_pick_add(&pick, level->tables[t]);
			return pick;
		}
	}
	return pick;
}
