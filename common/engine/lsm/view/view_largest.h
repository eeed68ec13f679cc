/*
 * view_largest - finds the largest values of a view without reading it all.
 *
 * An entry larger than a block gets its own block, and a table lists the sizes
 * of its blocks, so only 16 bytes per block are examined. Entries smaller than
 * LARGEST_BYTES_MIN are not distinguished. Memtables are scanned without their
 * values. Entries that a newer one has replaced are omitted.
 *
 * A value that spans many entries (common/engine/types/large.h) is found by
 * samples at even distances, and then has the exact size of its metadata. One
 * below 1/4096 of all tables may be missed.
 *
 * Ownership  A search keeps its view open until it is closed.
 * Threads    The view's thread.
 * Limits     LARGEST_COUNT_MAX results, out of LARGEST_CANDIDATES candidates.
 *            Replaced candidates may crowd out smaller live ones.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_LARGEST_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_LARGEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/key_space.h"

#define LARGEST_BYTES_MIN 8192u
#define LARGEST_COUNT_MAX 10u
#define LARGEST_CANDIDATES 40u

struct fence_set;
struct slot_table;
struct table_misses;
struct view;
struct view_largest;

struct large_entry {
	struct slice key; /* the stored key */
	uint64_t bytes; /* of its value */
};

/* If `slots` is not NULL, the keys that are foreign by it are left out. */
struct view_largest *
view_largest_create(struct view *view, struct key_spaces spaces,
    struct slot_table *slots, uint64_t sequence_max, uint64_t now_ms);

/* Makes a new search go by the true deadlines: held_entry.h. */
void view_largest_resolve_held(
    struct view_largest *largest, struct fence_set *fences);

/* NULL is allowed. */
void view_largest_close(struct view_largest *largest);

/*
 * Runs one short step. Sets *is_done when the search is complete. Unless
 * `misses` is NULL, a step that needs the disk only adds its pages to them.
 */
enum status view_largest_run(struct view_largest *largest,
    struct table_misses *misses, bool *is_done, struct error *err) MUST_CHECK;

/* Of a search that is done, from the largest on; borrowed until it closes. */
size_t view_largest_found(
    const struct view_largest *largest, const struct large_entry **out);

#endif
