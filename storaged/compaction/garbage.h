/*
 * garbage - estimates how much of each table is dead, and picks the rewrite
 * that frees the most space for its cost.
 *
 * There are three kinds of garbage. A table's summary counts its tombstones and
 * its expired entries. Entries that a newer table overwrites or deletes are
 * *hidden*; only a survey finds them (scheduler/garbage_survey.h).
 *
 * Hidden and expired entries are removed by a *purge*, which rewrites one table
 * on its own level. It reads the newer tables, its *shadows*, without replacing
 * them, so it needs room only for the live part of that table. Tombstones have
 * to be merged down to the data that they delete.
 *
 * Threads  Pure; the engine's thread.
 */
#ifndef STORAGED_COMPACTION_GARBAGE_H
#define STORAGED_COMPACTION_GARBAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/compaction/pick.h"

struct garbage {
	uint64_t purgeable_bytes;
	uint64_t tombstone_bytes; /* that have to be merged down */
};

/* Returns the estimate for all tables that can be rewritten. */
struct garbage garbage_total(
    const struct catalog *catalog, const struct pick_options *options);

/* Returns the garbage that is known without a survey. */
uint64_t garbage_counted_bytes(
    const struct catalog *catalog, const struct pick_options *options);

/*
 * Returns the purge of the table with the largest share of garbage, or the
 * merge of level 0 if that is nearly as efficient. The output fits in the
 * budget. PICK_NOTHING if no such rewrite frees enough to pay.
 */
struct pick garbage_pick_purge(const struct catalog *catalog,
    const struct pick_options *options, struct pick_budget *budget);

/* Returns true if options->keeps_linked leaves much garbage in place. */
bool garbage_is_kept_by_links(
    const struct catalog *catalog, const struct pick_options *options);

/* Returns the merge of the table with the most tombstones. It may not fit. */
struct pick garbage_pick_tombstones(
    const struct catalog *catalog, const struct pick_options *options);

/* Returns about how many bytes a pick will write. */
uint64_t garbage_output_bytes(const struct catalog *catalog,
    const struct pick_options *options, const struct pick *pick);

#endif
