/*
 * past - a random past of one node, cluster or deployment, and of its copies:
 * backups, losses, replacements, recoveries, drills, clones, rollbacks, moves
 * and gaps.
 *
 * The past knows what really happened. past_survey.h shows only what its nodes
 * have stored.
 */
#ifndef TESTS_SUPPORT_RESTORE_PAST_H
#define TESTS_SUPPORT_RESTORE_PAST_H

#include "common/base/rng.h"
#include "common/engine/shard/slot_table.h"

#define PAST_URL "s3://backups/shop"
#define PAST_EVENTS 40
#define PAST_SHARDS_MAX 4
#define PAST_MEMBERS_MAX 3
#define PAST_BLOCKS 8 /* of slots, which move together */
#define PAST_NODES_MAX (PAST_SHARDS_MAX * (PAST_MEMBERS_MAX + PAST_EVENTS))
#define PAST_BACKUPS_MAX (PAST_NODES_MAX + PAST_EVENTS)

enum move_step {
	MOVE_BEGUN,
	MOVE_RELEASED,
	MOVE_ACQUIRED,
	MOVE_PURGED
};

struct past_move {
	unsigned block, source, target;
	uint64_t step_ms[MOVE_PURGED + 1];
};

/* One node, from its start until its loss, restore or rollback. */
struct past_node {
	unsigned line; /* of writes; the nodes of one deployment share it */
	unsigned deployment; /* only a clone gets another */
	unsigned epoch_base; /* `rejoin --all` raises it */
	unsigned shard; /* of its folder; 0 without shards */
	unsigned member;
	unsigned host; /* with `member`, its name */
	bool has_joined;
	bool has_archive;
	uint64_t store, instance, key_count;
	uint64_t begin_ms, archived_ms;
	uint64_t written_ms; /* of the last write that is archived */
	uint64_t gap_ms; /* the archive lacks the writes of that time; or 0 */
	bool is_running;
	bool uploads;
};

struct past_backup {
	const struct past_node *node;
	uint64_t made_ms;
	bool is_incomplete;
	bool is_pruned;
};

struct past {
	struct rng rng;
	bool has_archives; /* a drill may differ */
	bool is_idle;
	bool is_of_old_release; /* which records no provenance */
	unsigned shard_count; /* at the start; 0: a single store */
	unsigned member_count;
	unsigned line_count;
	uint64_t begin_ms, now_ms;
	uint64_t last_id;
	struct past_node nodes[PAST_NODES_MAX];
	size_t node_count;
	struct past_backup backups[PAST_BACKUPS_MAX];
	size_t backup_count;
	struct past_move moves[PAST_EVENTS]; /* of line 0, before any clone */
	size_t move_count;
};

void past_generate(struct past *past, uint64_t seed);
void past_print(const struct past *past);

/* Returns the shard that has all writes of a block of slots at that time. */
unsigned past_owner(const struct past *past, unsigned block, uint64_t time_ms);

/* Returns the node's table at that time, or NULL. Close it. */
struct slot_table *past_table(
    const struct past *past, const struct past_node *node, uint64_t time_ms);

/* Returns the time up to which the backup can be rolled forward. */
uint64_t past_reach_ms(const struct past_backup *backup);

#endif
