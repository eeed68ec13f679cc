/*
 * move_piece - writes the entries of a PIECE or a PURGE, and derives the
 * entries that belong to this store alone: versions, owners and schedules.
 *
 * Private to common/engine/apply.
 */
#ifndef COMMON_ENGINE_APPLY_MOVES_MOVE_PIECE_H
#define COMMON_ENGINE_APPLY_MOVES_MOVE_PIECE_H

#include "common/engine/shard/move_step.h"
#include "common/engine/apply/moves/move_entries.h"

/*
 * *is_valid is false, and the group must fail, if an entry is malformed, is not
 * for one of `slots`, or is not a key's tombstone in a PURGE.
 */
enum status
move_piece_write(const struct step *step, const struct move_step *piece,
    const struct slot_set *slots, bool *is_valid, struct error *err) MUST_CHECK;

/* Deletes the mapping of versions, after an import. */
void move_piece_forget_versions(const struct step *step);

#endif
