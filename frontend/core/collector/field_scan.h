/*
 * field_scan - finds the hashes with expired fields, and builds the RECLAIM
 * commands that delete those (common/engine/types/FORMAT.md, "Field
 * deadlines").
 *
 * This is the active expiry cycle of Redis, but it needs no sampling: each hash
 * with deadlines has an entry in a schedule that is sorted by time. The scan
 * also reads the buckets that storaged is going to change, so that storaged
 * does not wait for the disk.
 *
 * Failure    A hash that cannot be read is skipped, and reported as left over.
 * Threads    As garbage_scan.h.
 */
#ifndef FRONTEND_CORE_COLLECTOR_FIELD_SCAN_H
#define FRONTEND_CORE_COLLECTOR_FIELD_SCAN_H

#include <stdint.h>

#include "frontend/core/collector/garbage_scan.h"

struct key_reader;

/*
 * Begins or continues a pass over the schedule. Reclaims the fields whose
 * deadlines are at most `cutoff_ms`, and the entries of hashes that are gone.
 * Returns the time of the first entry that it has read, or UINT64_MAX.
 */
uint64_t field_scan_run(struct key_reader *keys, uint64_t cutoff_ms,
    struct garbage_pass *pass, struct garbage_round *round);

#endif
