/*
 * large_entries - the entries of a large value: its head at the command's key,
 * its elements, whose it is, and when it is looked at.
 *
 * Private to storaged/apply. All goes into the write set of the batch.
 */
#ifndef STORAGED_APPLY_LARGE_ENTRIES_H
#define STORAGED_APPLY_LARGE_ENTRIES_H

#include "common/types/large.h"
#include "storaged/apply/evaluate_private.h"

/* Returns the stored key of an entry of ELEMENTS_DATABASE. */
struct slice large_entry_place(const struct step *step, struct large_key key);

void large_entry_put(const struct step *step, struct slice place,
    enum value_type type, struct slice value);
void large_entry_delete(const struct step *step, struct slice place);

/*
 * Has the version looked at then, and next after twice `later_ms`; 0: if it is
 * still owned, another look is known to come.
 */
void large_entry_put_due(const struct step *step, uint64_t version,
    uint64_t due_ms, uint64_t later_ms);

void large_entry_put_head(
    const struct step *step, const struct large *large, uint64_t deadline_ms);
void large_entry_put_owner(const struct step *step, uint64_t version);

/* Whether its elements are gone, by a deletion of all that clients have. */
enum status large_entry_find_loss(const struct step *step, uint64_t version,
    bool *is_lost, struct error *err) MUST_CHECK;

/*
 * A value is large from now on, whose version is the command's sequence: writes
 * whose it is, and has it looked at. Returns when: struct large.
 */
uint64_t large_entry_put_new(const struct step *step);

/*
 * Call when a large value has no entries left but its head, so that the
 * collector need not visit it.
 */
void large_entry_forget(const struct step *step, const struct large *large);

#endif
