/*
 * frame_jump - raises the sequence of a shard that takes over slots, so that
 * the tags of their keys rise (common/engine/move/README.md, R16).
 *
 * Threads  The loop's.
 */
#ifndef FRONTEND_BINARY_FRAME_JUMP_H
#define FRONTEND_BINARY_FRAME_JUMP_H

#include <stdbool.h>

struct batch_builder;
struct command;
struct move_step;
struct view_reader;

/* Returns true if a step needs a jump, and the store's format has none. */
bool frame_jump_is_impossible(
    const struct view_reader *reader, const struct move_step *step);

/*
 * Adds a SLOTS command and its jump to the open group. A piece must follow its
 * jump, so it is left out, and fails as a stale step, which the source repeats.
 * Returns false if the batch has no room.
 */
bool frame_jump_add_slots(struct batch_builder *batch,
    const struct view_reader *reader, const struct command *slots);

#endif
