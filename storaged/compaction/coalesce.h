/*
 * coalesce - picks adjacent small tables of one level, to be merged into one.
 *
 * Tables that overlap nothing, as under rising keys, are moved down without a
 * rewrite, and purges leave small remainders. Each table costs every reader a
 * mapping and some memory. So their number has to follow the size of the data,
 * and not the number of flushes.
 *
 * Tables of similar size are merged, so a byte is rewritten only a few times on
 * its way into a large table.
 *
 * Threads  Pure; the engine's thread.
 */
#ifndef STORAGED_COMPACTION_COALESCE_H
#define STORAGED_COMPACTION_COALESCE_H

#include <stdint.h>

#include "storaged/compaction/pick.h"

/*
 * Returns the size below which a table is small, in a store of `total_bytes`
 * that writes tables of `table_bytes`. A few hundred tables are not worth the
 * rewrite, so the size grows with the store.
 */
uint64_t coalesce_small_bytes(uint64_t total_bytes, uint64_t table_bytes);

/*
 * Picks tables below `small_bytes`, with at most `input_bytes_max` in all.
 * PICK_NOTHING if no level has enough of them in a row.
 */
struct pick coalesce_pick(const struct catalog *catalog, uint64_t small_bytes,
    uint64_t input_bytes_max);

#endif
