/*
 * large_value - ownership and garbage collection of large values of any type.
 *
 * Private to common/engine/apply. Deleting a key removes only its metadata
 * entry, much like UNLINK of Redis. Its buckets and nodes
 * (common/engine/types/large.h) become garbage. An explicit deletion schedules
 * their collection at once. Expiry and range deletions leave no trace, so each
 * version is also checked periodically. The collector of a frontend sends a
 * COLLECT when one is due.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_LARGE_VALUE_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_LARGE_VALUE_H

#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/evaluate_private.h"

/*
 * Makes the command's key the owner of the version. *is_lost: FLUSHALL has
 * deleted its elements.
 */
enum status large_value_move(struct step *step, const struct large *large,
    bool *is_lost, struct error *err) MUST_CHECK;

/*
 * Returns true if the batch has room for another range deletion. If not, the
 * collector finds the garbage later.
 */
bool large_value_has_range(const struct evaluation *evaluation);

/* FLUSHALL: deletes the entries of all large values. */
void large_value_clear(const struct step *step);

/*
 * Schedules the collection of the key's old value, if it was large, and cancels
 * the reclaiming of its fields.
 */
void large_value_leave(const struct step *step);

/* Applies a COLLECT. */
enum status
large_value_collect(struct step *step, struct error *err) MUST_CHECK;

#endif
