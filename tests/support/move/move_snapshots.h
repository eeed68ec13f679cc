/*
 * move_snapshots - snapshots of a shard's volume in a move_world, and the owner
 * check that a sharder makes with another shard.
 */
#ifndef TESTS_SUPPORT_MOVE_MOVE_SNAPSHOTS_H
#define TESTS_SUPPORT_MOVE_MOVE_SNAPSHOTS_H

#include "common/engine/shard/shard_fence.h"
#include "tests/support/move/move_world.h"

struct snapshot {
	struct store_folders folders;
	uint64_t batch_number;
};

/* Restarts the shard. */
void snapshot_take(
    struct snapshot *snapshot, struct world *world, struct world_shard *shard);
void snapshot_deinit(struct snapshot *snapshot);

/* Restarts the shard on the data of its snapshot. */
void snapshot_roll_back(const struct snapshot *snapshot, struct world *world,
    struct world_shard *shard);

/* Starts a third store beside `original`. End it with world_close_shard(). */
void snapshot_start_copy(const struct snapshot *snapshot, struct world *world,
    const struct world_shard *original, struct world_shard *out);

/* Returns the shard's current answer. Free it with witness_deinit(). */
struct fence_witness shard_testify(struct world_shard *shard);
void witness_deinit(struct fence_witness *witness);

enum shard_fence
shard_judge(struct world_shard *shard, const struct fence_witness *witness);

/* Judges a shard that has just started by what the other says now. */
enum shard_fence shard_ask_other(struct world_shard *shard);

/* Asserts that the fence is applied. */
void shard_apply_fence(struct world_shard *shard, enum shard_fence fence);

#endif
