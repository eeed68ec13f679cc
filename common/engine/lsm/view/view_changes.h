/*
 * view_changes - finds the keys that were written between two states of the
 * store, without reading a table.
 *
 * The changes are in the memtables of the two views. The earlier reader keeps
 * its memtables after their flush, so the states may be up to a memtable apart.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_CHANGES_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_CHANGES_H

#include "common/engine/command/key_space.h"
#include "common/engine/lsm/memtable/memtable_changes.h"

struct view_reader;

/*
 * Visits each changed key of a range of stored keys once, with its entry in the
 * later state, which may be a tombstone. The range must not include parts.
 * on_change() may read through both readers.
 *
 * Returns STATUS_NOT_FOUND, before any visit, if the changes cannot be listed:
 * a memtable is in neither view, or a range deletion overlaps the range.
 */
enum status view_changes_visit(const struct view_reader *earlier,
    const struct view_reader *later, const struct key_range *range,
    memtable_on_change *on_change, void *context, struct error *err) MUST_CHECK;

#endif
