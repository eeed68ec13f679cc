/*
 * move_apply - applies the command SLOTS: the assignment of a slot table, and
 * the steps of a move. common/engine/move/README.md has the rules R4 to R21.
 *
 * Private to common/engine/apply.
 */
#ifndef COMMON_ENGINE_APPLY_MOVES_MOVE_APPLY_H
#define COMMON_ENGINE_APPLY_MOVES_MOVE_APPLY_H

#include "common/engine/apply/evaluate_private.h"

/* Evaluates a SLOTS command whose conditions hold. */
enum status move_apply_step(
    struct step *step, enum group_result *result, struct error *err) MUST_CHECK;

/* R11: ends the open move, or refuses the DELETE_RANGE that was evaluated. */
enum status move_apply_range_deletion(
    struct step *step, enum group_result *result, struct error *err) MUST_CHECK;

#endif
