/*
 * move_plan - the moves that lead to a wanted distribution of the slots. Pure.
 *
 * A plan starts from the owners after the open moves, so a command that is
 * repeated after an interruption plans only what remains.
 */
#ifndef KVCTL_SHARD_MOVE_PLAN_H
#define KVCTL_SHARD_MOVE_PLAN_H

#include "common/engine/shard/move_state.h"
#include "common/engine/shard/shard_report.h"

struct planned_move {
	unsigned source;
	unsigned target;
	struct slot_set slots;
	bool is_open; /* it had begun before the plan */
	uint64_t bytes_per_s; /* 0: no limit */
	/* Estimates, set by move_checks_estimate(): */
	uint64_t bytes;
	uint64_t key_count;
};

struct move_plan {
	uint8_t owners[KEY_SLOTS]; /* after all moves; 0: none */
	uint64_t bytes_per_s; /* for the moves that are added */
	struct planned_move *moves;
	size_t count;
};

void move_plan_deinit(struct move_plan *plan);

/* Adds a move that has begun. Its target owns the slots unless it has ended. */
void move_plan_add_open(struct move_plan *plan, const struct move_state *state);

/* Adds a move from each other shard that owns some of the slots. */
void move_plan_transfer(
    struct move_plan *plan, const struct slot_set *slots, unsigned target);

/*
 * Drops the open moves that have none of the slots, and no shard in common with
 * a move that has not begun. The plan need not wait for them.
 */
void
move_plan_drop_unrelated(struct move_plan *plan, const struct slot_set *slots);

/* Gives a shard's slots to those of the `members` that have the fewest. */
void move_plan_drain(
    struct move_plan *plan, unsigned shard, const struct shard_set *members);

/*
 * Drains all other shards, and moves the fewest slots after which the counts of
 * the `members` differ by at most one. There must be a member.
 */
void move_plan_balance(struct move_plan *plan, const struct shard_set *members);

#endif
