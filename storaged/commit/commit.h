/*
 * commit - the path of a write through the engine: check, admit, stamp, apply,
 * sync, publish, answer. In a store that applies a replicated log, the log's
 * entries replace the journal.
 *
 * Durability  In sync mode always, commit_write() answers only writes that are
 *             on disk.
 * Failure     Requests and entries are refused individually. If a call itself
 *             fails, the unanswered ones are in doubt, and the engine stops.
 * Threads     The engine's thread alone.
 */
#ifndef STORAGED_COMMIT_COMMIT_H
#define STORAGED_COMMIT_COMMIT_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct commit;
struct engine_entry;
struct engine_request;
struct engine_results;
struct journal;
struct recovery_point;
struct scheduler;
struct shard_config;
struct store_clock;
struct tree;
struct usage;

/*
 * Continues from the tree's recovery point, and borrows all arguments. Returns
 * CORRUPT if the recovery point is malformed.
 */
enum status commit_create(const struct shard_config *config, struct tree *tree,
    struct scheduler *scheduler, struct store_clock *clock, struct commit **out,
    struct error *err) MUST_CHECK;
/* NULL is allowed. */
void commit_close(struct commit *commit);

/*
 * A journal_on_record: applies the next record of the journal that the tables
 * do not have yet. The context is the commit.
 */
enum status commit_replay(void *context, uint64_t first_sequence,
    uint64_t count, struct slice record, struct error *err) MUST_CHECK;

/*
 * Recovery is over: shows readers what there is, as soon as it is as much as
 * the last incarnation had shown them. Borrows the journal and `usage`; either
 * may be NULL.
 */
enum status commit_begin(struct commit *commit, struct journal *journal,
    struct usage *usage, struct error *err) MUST_CHECK;

/* Returns the applied position: a recovery point without the writers' state. */
const struct recovery_point *commit_point(const struct commit *commit);
uint32_t commit_features(const struct commit *commit);
size_t commit_writer_count(const struct commit *commit);

/* See engine_write() and engine_apply(). */
enum status commit_write(struct commit *commit, struct engine_request *requests,
    size_t count, struct error *err) MUST_CHECK;
enum status commit_entry(struct commit *commit,
    const struct engine_entry *entry, const struct engine_results *results,
    struct error *refusal, struct error *err) MUST_CHECK;

/*
 * Changes are reported only while there is a listener: see common/engine/feed.
 */
void commit_look_for_followers(struct commit *commit, uint64_t now_ms);

/* Makes the time-driven writes, even if no client writes. */
enum status commit_follow_time(
    struct commit *commit, uint64_t now_ms, struct error *err) MUST_CHECK;

/* Syncs the journal where commits do not, if it is time to; or at once. */
enum status commit_sync_when_due(
    struct commit *commit, uint64_t now_ms, struct error *err) MUST_CHECK;
enum status commit_sync(struct commit *commit, struct error *err) MUST_CHECK;

/*
 * Freezes the active memtable, if anything was applied since the last one.
 * After a start there may be none, and only one is made; called again, this
 * freezes it, and the recovery point can move.
 */
enum status commit_freeze(struct commit *commit, struct error *err) MUST_CHECK;

#endif
