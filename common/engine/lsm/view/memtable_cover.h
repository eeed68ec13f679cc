/*
 * memtable_cover - indexes the range tombstones of a memtable for lookups.
 *
 * A memtable keeps them in a list, newest first, which a lookup that matches
 * none would have to scan in full. Once it pays off, they are therefore
 * converted to a range_set. A key that sorts before all ranges then costs one
 * comparison, and any other key a few.
 *
 * Failure    STATUS_CORRUPT if the memtable's bytes are malformed.
 * Ownership  A zeroed cover is empty. A cover copies the data that it keeps.
 * Threads    No internal locking.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_MEMTABLE_COVER_H
#define COMMON_ENGINE_LSM_VIEW_MEMTABLE_COVER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/lsm/record/range_set.h"

struct memtable_query;
struct memtable_reader;

/* The number of lookups that scan the list before a set is built. */
#define MEMTABLE_COVER_LOOKUPS 64u

struct memtable_cover {
	uint32_t newest; /* memtable_reader_newest_range() */
	uint32_t lookups; /* since that came, until there is a set */
	bool has_set;
	struct range_set ranges; /* the set, sealed */
	uint64_t sequence_max; /* of what is in it */
};

/*
 * The greatest sequence, up to that of the query, of a range tombstone that
 * holds its key; 0 if there is none. Always for the same memtable, which has
 * range tombstones.
 */
enum status memtable_cover_find(struct memtable_cover *cover,
    const struct memtable_reader *memtable, const struct memtable_query *query,
    uint64_t *out, struct error *err) MUST_CHECK;

void memtable_cover_deinit(struct memtable_cover *cover);

#endif
