/*
 * shortage - divides a merge that has no room on the disk into steps that have.
 *
 * A merge needs room for its whole output before it frees its inputs. A table
 * that overlaps too much of the next level is first split at the boundaries of
 * that level's tables, so that each piece can be merged alone.
 *
 * Level 0 cannot be split. Its oldest tables are merged first, if enough of
 * them fit beside level 1. Otherwise level 1 has to be *drained* into level 2,
 * which rewrites much for each small part of level 0. Under a load it is
 * cheaper to leave the data in level 0, and to merge tables within that level.
 *
 * Threads  Pure; the engine's thread.
 */
#ifndef STORAGED_COMPACTION_SHORTAGE_H
#define STORAGED_COMPACTION_SHORTAGE_H

#include "storaged/compaction/pick.h"

/*
 * Takes `pick`, and returns it if it fits in the budget. Otherwise returns its
 * first step, or PICK_NOTHING if that does not fit either.
 */
struct pick
shortage_fit(const struct catalog *catalog, const struct pick_options *options,
    struct pick *pick, bool may_drain, struct pick_budget *budget);

/*
 * If level 0 has many tables, merges the adjacent ones that cost the least for
 * each table saved. Writes are delayed when it has too many.
 */
struct pick shortage_shorten_level0(const struct catalog *catalog,
    const struct pick_options *options, const struct pick_budget *budget);

#endif
