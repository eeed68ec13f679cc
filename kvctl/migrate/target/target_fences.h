/*
 * target_fences - manages the fences of an import, one for each target. The
 * node then refuses clients' writes, and shows them the true deadlines.
 */
#ifndef KVCTL_MIGRATE_TARGET_TARGET_FENCES_H
#define KVCTL_MIGRATE_TARGET_TARGET_FENCES_H

#include "common/engine/command/fence.h"
#include "kvctl/migrate/target/target_set.h"

/*
 * Creates or closes the fences, after the marks were loaded. Call it again when
 * the first mark is written. With `is_cleared`, the targets have lost all keys,
 * and the fences forget that clients have written there.
 */
enum status target_fences_raise(
    struct target_set *set, bool is_cleared, struct error *err) MUST_CHECK;

/*
 * Sets *out if the import has a mark, and its fence is missing or has one of
 * the flags: FENCE_HAS_CLIENT_WRITES after a cutover that was cancelled, and
 * FENCE_IS_LATE if release 0.7.0 began the import.
 */
enum status target_fences_find_writes(struct target_set *set, unsigned flags,
    bool *out, struct error *err) MUST_CHECK;

/* Fails with the message for FENCE_IS_LATE. */
enum status target_fences_refuse_resume(struct error *err) MUST_CHECK;

/* Clears FENCE_IS_LATE, after all keys were copied again. */
enum status
target_fences_accept_late(struct target_set *set, struct error *err) MUST_CHECK;

/*
 * Admits clients' writes for `ms`, which may be FENCE_OPEN_FOREVER, or 0 in
 * order to close the fences again.
 */
enum status target_fences_open(
    struct target_set *set, uint64_t ms, struct error *err) MUST_CHECK;

/* Call when all deadlines are restored, before the marks are deleted. */
enum status
target_fences_remove(struct target_set *set, struct error *err) MUST_CHECK;

/* Removes the new fences of an import that ends before it has any mark. */
void target_fences_withdraw(struct target_set *set);

#endif
