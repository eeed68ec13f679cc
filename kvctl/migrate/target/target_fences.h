/*
 * target_fences - manages the fences of an import, one for each target. The
 * node then refuses clients' writes, and shows them the true deadlines.
 */
#ifndef KVCTL_MIGRATE_TARGET_TARGET_FENCES_H
#define KVCTL_MIGRATE_TARGET_TARGET_FENCES_H

#include "kvctl/migrate/target/target_set.h"

/*
 * Creates or closes the fences, after the marks were loaded. Call it again when
 * the first mark is written. With `is_cleared`, the targets have lost all keys,
 * and the fences forget that clients have written there.
 */
enum status target_fences_raise(
    struct target_set *set, bool is_cleared, struct error *err) MUST_CHECK;

/*
 * Sets *out if clients may have written since the import began: during a
 * cutover that was cancelled, or while release 0.7.0 ran the import.
 */
enum status target_fences_find_writes(
    struct target_set *set, bool *out, struct error *err) MUST_CHECK;

/*
 * Fails, and names the remedies, if a fence records such writes. An import of
 * release 0.7.0 gets that record from target_fences_raise().
 */
enum status target_fences_check_resume(
    struct target_set *set, struct error *err) MUST_CHECK;

/* Clears the record, after all keys were copied again. */
enum status target_fences_forget_writes(
    struct target_set *set, struct error *err) MUST_CHECK;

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
