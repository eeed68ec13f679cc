/*
 * lasting_ranges - a set of disjoint ranges of names in which no key has a
 * deadline. The walk of a volatile policy learns them, and then skips them.
 *
 * A name is the number of a database, as one byte, followed by a key. A range
 * includes its start, but not its end. A missing range only costs time.
 *
 * Ownership  Arguments are copied. Results are borrowed until the next change.
 * Limits     The set has at most LASTING_RANGES_MAX ranges, and
 *            LASTING_BYTES_MAX of names. It drops those that do not fit.
 * Threads    One thread at a time.
 */
#ifndef FRONTEND_CORE_EVICTION_LASTING_RANGES_H
#define FRONTEND_CORE_EVICTION_LASTING_RANGES_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/slice.h"
#include "common/engine/command/key_space.h"

#define LASTING_RANGES_MAX 32768u
#define LASTING_BYTES_MAX (4u << 20)

/* Zeroed: empty. */
struct lasting_ranges {
	struct lasting_range **ranges; /* in order */
	size_t count;
	size_t capacity;
	size_t bytes;
};

void lasting_ranges_deinit(struct lasting_ranges *set);

/* Returns false if no range includes the name. */
bool lasting_ranges_find(
    const struct lasting_ranges *set, struct slice name, struct key_range *out);

/*
 * Adds a range, and removes those that overlap the names from `from` to its
 * end. `from` is not after its start.
 */
void lasting_ranges_replace(struct lasting_ranges *set, struct slice from,
    const struct key_range *range);

/* Takes the name of a key that has got a deadline out of its range. */
void lasting_ranges_exclude(struct lasting_ranges *set, struct slice name);

#endif
