/*
 * expiry_moves - updates the index of deadlines (expiry_index.h) after slots
 * have moved to or from this shard.
 *
 * The source reports the deadlines up to the time of RELEASE, and the target
 * the later ones. So the source removes those from its index, and the target
 * rebuilds its index for the slots (expiry_rebuild.h). Both take many writes,
 * during which further moves can end.
 */
#ifndef FRONTEND_CORE_EXPIRY_EXPIRY_MOVES_H
#define FRONTEND_CORE_EXPIRY_EXPIRY_MOVES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct change;
struct expiry;
struct expiry_index;
struct expiry_move;
struct expiry_rebuild;

struct expiry_moves {
	struct expiry_index *index; /* borrowed */
	struct expiry_move *first; /* the oldest that is unfinished, or NULL */
};

/* Forgets all moves. */
void expiry_moves_clear(struct expiry_moves *moves);

/*
 * Adds the move that a change of SLOTS_KEY reports. Returns false if the change
 * is malformed, or if an unfinished move has one of its slots.
 */
bool expiry_moves_add(struct expiry_moves *moves, const struct change *change);

/* Returns the rebuild for the slot of a changed key, or NULL. */
struct expiry_rebuild *expiry_moves_find_rebuild(
    const struct expiry_moves *moves, const struct change *change);

/* Returns true if another shard has taken over this deadline of the index. */
bool expiry_moves_is_released(
    const struct expiry_moves *moves, const struct expiry *expiry);

/*
 * Adds the next step to the index's write. There must be a move. The arguments
 * are those of struct expiry_rebuild.
 */
enum status
expiry_moves_continue(struct expiry_moves *moves, uint64_t followed_sequence,
    uint64_t followed_ms, struct error *err) MUST_CHECK;

#endif
