/*
 * large_entries - the entries of a large value: its head at the command's key,
 * its elements, its owner, and the time of the collector's next check.
 *
 * Private to common/engine/apply. All changes go into the write set of the
 * batch.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_LARGE_ENTRIES_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_LARGE_ENTRIES_H

#include "common/engine/types/large.h"
#include "common/engine/apply/evaluate_private.h"

/* Returns the stored key of an entry of ELEMENTS_DATABASE. */
struct slice large_entry_place(const struct step *step, struct large_key key);

void large_entry_put(const struct step *step, struct slice place,
    enum value_type type, struct slice value);
void large_entry_delete(const struct step *step, struct slice place);

/*
 * Schedules a collector check of the version at `due_ms`, and the next after
 * twice `later_ms`. With 0, another check is already scheduled, in case the
 * version is still owned.
 */
void large_entry_put_due(const struct step *step, uint64_t version,
    uint64_t due_ms, uint64_t later_ms);

void large_entry_put_owner(const struct step *step, uint64_t version);

/* Whether its elements are gone, by a deletion of all that clients have. */
enum status large_entry_find_loss(const struct step *step, uint64_t version,
    bool *is_lost, struct error *err) MUST_CHECK;

/*
 * Records a new large value, whose version is the command's sequence: writes
 * its owner, and schedules a collector check. Returns its time, for struct
 * large.
 */
uint64_t large_entry_put_new(const struct step *step);

/* Like large_entry_put_new(), for another unused version. */
uint64_t large_entry_put_version(const struct step *step, uint64_t version);

/*
 * Call when a large value has no entries left but its head, so that the
 * collector need not visit it.
 */
void large_entry_forget(const struct step *step, const struct large *large);

#endif
