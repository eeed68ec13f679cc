/*
 * memtable_changes - finds the keys that a memtable has got since a sequence.
 *
 * Failure  STATUS_CORRUPT where the bytes are malformed.
 * Limits   Takes a few nanoseconds for each of its keys, changed or not.
 */
#ifndef COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_CHANGES_H
#define COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_CHANGES_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"

struct entry;
struct memtable_reader;

/* The entry is borrowed from the memtable. A failure ends the visit. */
typedef enum status
memtable_on_change(void *context, const struct entry *entry, struct error *err);

/*
 * Visits each key whose newest version up to `sequence_max` was written after
 * `since`, in no order. The parts of a recycling memtable are left out.
 */
enum status memtable_changes_visit(const struct memtable_reader *reader,
    uint64_t since, uint64_t sequence_max, memtable_on_change *on_change,
    void *context, struct error *err) MUST_CHECK;

/* Returns the number of the next memtable, or 0 if that is not known. */
uint64_t memtable_changes_successor(const struct memtable_reader *reader);

#endif
