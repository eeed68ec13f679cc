/*
 * move_world - two shards with real engines, readers and drivers, and a model:
 * one store without shards that gets the same writes at the same times.
 *
 * The slots of moving_keys move between the shards, and begin at shard 1. Each
 * shard also has a key that stays. Time passes only when a test advances it.
 */
#ifndef TESTS_SUPPORT_MOVE_MOVE_WORLD_H
#define TESTS_SUPPORT_MOVE_MOVE_WORLD_H

#include "common/engine/move/move_driver.h"
#include "common/engine/shard/move_step.h"
#include "common/engine/shard/slot_table.h"
#include "storaged/engine.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/engine/manual_clock.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/move/move_writes.h"

/* In ascending order; the last begins with the mark of the key spaces. */
#define MOVING_KEY_COUNT 10
extern const char *const moving_keys[MOVING_KEY_COUNT];

struct world_shard {
	unsigned number;
	const char *local_key;
	const char *staged_key;
	struct world_shard *other;
	struct store_folders folders;
	struct manual_clock clock;
	struct engine_options options;
	struct engine *engine;
	struct view_reader *reader;
	struct move_driver *driver;
	uint64_t batch_number;
	uint64_t hold_end_ms; /* by world_now_ms() */
	struct buffer reply; /* to the last batch */
	struct buffer status_bytes;
};

struct world {
	struct world_shard shards[2];
	struct apply_fixture model;
	size_t piece_bytes;
	unsigned mismatch_count; /* with the model */
};

/* A step that is kept, to be delivered later or again. */
struct saved_step {
	struct world_shard *receiver;
	struct command command;
	struct buffer bytes;
};

/* The clock of shard 2 is ahead by `skew_ms`. */
void world_open(struct world *world, int64_t skew_ms, size_t piece_bytes);
void world_close(struct world *world);
void world_close_shard(struct world_shard *shard);

uint64_t world_now_ms(const struct world *world);
void world_advance(struct world *world, uint64_t ms);

/* Returns another reader of the shard, which has been refreshed once. */
struct view_reader *shard_open_reader(const struct world_shard *shard);

void shard_stop(struct world_shard *shard);
void world_start(const struct world *world, struct world_shard *shard);

/* Also replaces its driver, and ends its hold. */
void world_restart(struct world *world, struct world_shard *shard);

/* Flushes, and compacts all that is due. */
void shard_compact(struct world_shard *shard);

/* Applies one group. The model does not get it. */
struct reply_group shard_submit(
    struct world_shard *shard, const struct command *commands, size_t count);

/* Stores a slot table, as an operator does. */
enum group_result
shard_assign(struct world_shard *shard, const struct slot_table *table);

/* Returns 0 if the step is applied, or else the reason. */
uint8_t shard_submit_step(struct world_shard *shard, const struct move_step *);

/* The cursor is valid until the next call for the shard. */
struct move_status shard_status(struct world_shard *shard);

/* Returns the state of the moving slots. */
enum slot_state shard_state(const struct world_shard *shard);

/* Returns true if it serves the moving slots, and is not fenced. */
bool shard_serves(const struct world_shard *shard);

/* Returns the shard that serves the moving slots, or NULL. */
struct world_shard *world_owner(struct world *world);

/* Applies the group at the owner and in the model, and empties it. */
void world_write(struct world *world, struct write_group *group);

/* FLUSHDB. Returns 0 if it is applied, or else the reason. */
uint8_t world_flush(struct world *world, struct world_shard *shard);

/* Sends each COLLECT and RECLAIM that is scheduled, however early. */
void world_collect(struct world *world, struct world_shard *shard);

/* Submits EXPORT at the owner. Returns 0 if it is applied, or the reason. */
uint8_t world_export(struct world *world, uint64_t bytes_per_s);

/* Returns 0 if the operator's CANCEL is applied, or else the reason. */
uint8_t shard_cancel(struct world_shard *shard);

/* Returns the next action of the shard's driver. */
struct move_action world_next(struct world *world, struct world_shard *shard);

/* Performs an action of `driver`, and reports its result there. */
void world_perform(struct world *world, struct world_shard *shard,
    struct move_driver *driver, const struct move_action *action);

/* Copies the command of a SUBMIT or a SEND. */
void saved_step_init(struct saved_step *saved, struct world_shard *shard,
    const struct move_action *action);

/* Returns 0 if the step is applied, or else the reason. */
uint8_t saved_step_deliver(const struct saved_step *saved);
void saved_step_deinit(struct saved_step *saved);

/*
 * Runs the shard's driver until it chooses that step, which is not performed.
 * `saved` may be NULL.
 */
void world_run_until(struct world *world, struct world_shard *shard,
    enum command_slots_step kind, struct saved_step *saved);

/* Runs both drivers until they are idle, and asserts that no key is left. */
void world_settle(struct world *world);

/* Asserts that the owner, if there is one, has what the model has. */
void world_check(struct world *world);

#endif
