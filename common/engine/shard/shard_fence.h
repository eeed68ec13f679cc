/*
 * shard_fence - decides that a shard must stop serving, and records why.
 *
 * A fenced shard has a reserved instance id in its slot table, so all its nodes
 * refuse keys and moves until `kvctl shard rejoin`, also after a restart.
 * README.md, "One owner", has the rules.
 */
#ifndef COMMON_ENGINE_SHARD_SHARD_FENCE_H
#define COMMON_ENGINE_SHARD_SHARD_FENCE_H

#include "common/engine/shard/move_state.h"
#include "common/engine/shard/shard_info.h"

/* The order is part of the encoding: FORMAT.md, "Slot table". */
enum shard_fence {
	FENCE_NONE,
	FENCE_REPLACED, /* another instance has rejoined in its place */
	FENCE_COPY, /* its data also runs at the shard's recorded address */
	FENCE_OUTDATED, /* its data is older than a move */
	FENCE_OVERLAPPED, /* outdated, and it has served before it found out */
	FENCE_COUNT
};

/* The shard that is judged. It must be read after the witness. */
struct fence_subject {
	const struct slot_table *table;
	uint64_t generation;
	uint64_t table_sequence;
	uint64_t sequence; /* of its store */
	bool is_starting; /* it has served nothing since its start */
};

/* Another shard of the deployment, which has joined. */
struct fence_witness {
	const struct slot_table *table;
	const struct shard_info *row; /* for the subject; NULL: it has none */
	bool is_starting;
	/* Of its open import; zeroed without one: */
	struct move_id import_id;
	uint64_t read_sequence; /* the source had reached it during the copy */
};

/* Never returns FENCE_COPY, for which tables are no evidence. */
enum shard_fence shard_fence_judge(
    const struct fence_subject *subject, const struct fence_witness *witness);

/* Returns true if `newer` proves a later owner of a served slot of `table`. */
bool shard_fence_is_superseded(
    const struct slot_table *table, const struct slot_table *newer);

/* Returns a table that fences the shard, and ends its move. Close it. */
struct slot_table *
shard_fence_table(const struct slot_table *table, enum shard_fence fence);

/* `table` may be NULL. */
enum shard_fence shard_fence_of(const struct slot_table *table);

/* Returns a word such as "outdated". */
const char *shard_fence_name(enum shard_fence fence);

/* Sets `code`, and a message with the cause of the fence and its remedy. */
enum status shard_fence_explain(
    const struct slot_table *table, enum status code, struct error *err);

#endif
