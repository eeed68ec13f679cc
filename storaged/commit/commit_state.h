/*
 * commit_state - the state of the commit pipeline. Each file calls only those
 * listed before it: applied.c applies and freezes, write.c handles a batch,
 * entry.c handles an entry of a replicated log, and clock_tick.c makes the
 * time-driven writes. Each path of a write has its own file; together they
 * would fill a file to its limit.
 */
#ifndef STORAGED_COMMIT_COMMIT_STATE_H
#define STORAGED_COMMIT_COMMIT_STATE_H

#include <stdbool.h>

#include "common/engine/command/bundle.h"
#include "common/engine/command/write_history.h"
#include "common/engine/apply/apply.h"
#include "storaged/commit/changes.h"
#include "storaged/commit/commit.h"
#include "storaged/manifest/catalog.h"
#include "storaged/commit/index_feed.h"

struct commit {
	const struct shard_config *config; /* borrowed, as the next five */
	struct tree *tree;
	struct disk_space *space;
	struct scheduler *scheduler;
	struct store_clock *clock;
	struct journal *journal; /* NULL: there is none */
	struct usage *usage; /* borrowed; NULL: sizes are not tracked */
	bool counts_writes; /* for `usage`: some database has a size limit */
	bool is_unsynced; /* it holds what no sync has covered */
	bool is_sync_next; /* no batch comes between this one and a sync */
	uint64_t next_sync_ms;
	struct apply *apply; /* owned */
	struct apply_store store; /* how `apply` sees the tree */
	struct recovery_point point; /* see commit_point() */
	uint64_t opened_sequence; /* of the recovery point at the start */
	uint64_t fences_sequence; /* of FENCES_KEY; 0: there is none */
	struct changes changes; /* for the feed's listeners */
	struct bundle bundle; /* of the last entry; kept for its memory */
	/* More than a single batch has failed: the engine must stop. */
	bool has_failed;
	struct index_feed index_feed;
	struct write_history history; /* of a standalone store */
	struct crash_tracker *crashes; /* owned; NULL: not tracked */
};

/* The time for the next batch. */
uint64_t commit_now_ms(struct commit *commit);

/* Finds what the command's key has; false if nothing, or it cannot be read. */
bool commit_look_up(
    struct commit *commit, const struct command *command, struct entry *out);

/* Counts the keys that have expired, before others take their place. */
void commit_count_expired(struct commit *commit, uint64_t now_ms);

/*
 * Applies the next batch, which the journal takes before. On failure nothing of
 * it has happened, and unless `has_failed` that is the matter of this batch
 * alone: what it reads is damaged, or there is no room.
 */
enum status commit_apply(struct commit *commit, const struct batch *batch,
    struct apply_result *result, struct error *err) MUST_CHECK;

/* Lets readers see all that was applied. */
enum status commit_publish(struct commit *commit, struct error *err) MUST_CHECK;

/* Journals, applies and publishes a batch without a writer: the time. */
enum status
commit_write_tick(struct commit *commit, struct error *err) MUST_CHECK;

#endif
