/*
 * field_schedule - the entries that say when a hash has a field to reclaim.
 *
 * Private to common/engine/apply. Each hash with field deadlines has one entry,
 * sorted by its earliest deadline (large_field_due_key()). The collector reads
 * them, and sends a RECLAIM for each that is due. A write that does not look
 * at the old value, such as a plain SET, leaves a stale entry for that RECLAIM.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_FIELD_SCHEDULE_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_FIELD_SCHEDULE_H

#include "common/engine/apply/evaluate_private.h"

/* Both are for the command's key, and do nothing if `due_ms` is 0. */
void field_schedule_add(const struct step *step, uint64_t due_ms);
void field_schedule_remove(const struct step *step, uint64_t due_ms);

#endif
