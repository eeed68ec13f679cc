/*
 * exact_counts - the exact number of keys of each database, for DBSIZE.
 *
 * A write does not know whether it adds a key, and finding out would slow down
 * every SET. So the first count scans the database. It then keeps the state
 * that it has counted, and the next count looks up only the keys that were
 * written since (common/engine/lsm/view/view_changes.h). A timing wheel
 * subtracts the keys that have expired.
 *
 * The database is scanned again after a range deletion, a change of the slots
 * or a restart of `storaged`, if a whole memtable was missed, and when a key
 * expires that was beyond the wheel.
 *
 * Ownership  A count keeps the files of its state. So the owner calls
 *            exact_counts_maintain() about once a second.
 * Threads    That of the reader. Calls block on the disk.
 * Limits     The wheel spans EXACT_COUNT_WHEEL_MS, in 8 bytes for each, and is
 *            allocated when a key expires within that time.
 */
#ifndef FRONTEND_CORE_STORE_EXACT_COUNTS_H
#define FRONTEND_CORE_STORE_EXACT_COUNTS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/engine/lsm/record/key_count.h"

#define EXACT_COUNT_WHEEL_MS (1u << 17)

struct exact_counts;
struct view_reader;

/* Borrows the reader, which its owner refreshes before each other call. */
struct exact_counts *exact_counts_create(struct view_reader *reader);

/* Accepts NULL. */
void exact_counts_close(struct exact_counts *counts);

/*
 * Counts a client's database in the reader's state. Returns false if it cannot
 * be read, or once *stop is set. `stop` may be NULL.
 */
bool exact_counts_update(struct exact_counts *counts, unsigned database,
    const atomic_bool *stop, struct key_count *out) MUST_CHECK;

/*
 * Moves the counts to the reader's state, but never scans. A count is dropped
 * if that takes over `changes_max` lookups, if such lookups have cost as much
 * as a scan since its last use, or if it has been unused for ten minutes.
 * Returns false if no count is left.
 */
bool exact_counts_maintain(struct exact_counts *counts, uint64_t changes_max);

/*
 * Returns false if the database has no count. Otherwise also sets the time at
 * which expiry may have lowered the count by more than 1/`divisor`.
 */
bool exact_counts_find(const struct exact_counts *counts, unsigned database,
    unsigned divisor, struct key_count *out, uint64_t *stale_ms);

/* Returns how many scans have begun. */
uint64_t exact_counts_scan_count(const struct exact_counts *counts);

#endif
