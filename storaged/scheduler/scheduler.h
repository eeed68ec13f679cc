/*
 * scheduler - a store's background work, its order, and when writes must wait
 * for it. Memtables are frozen and flushed, tables are compacted and checked
 * for corruption, and memtables and segments are preallocated. All of this
 * needs memory and disk space.
 *
 * Failure  A failed job is retried with growing delays, and tables that a
 *          compaction finds corrupt are excluded from then on. Errors that a
 *          retry cannot fix (a failed sync, a corrupt memtable) are returned by
 *          scheduler_step() and stop the engine.
 * Threads  The engine's thread; jobs run on the executor's.
 */
#ifndef STORAGED_SCHEDULER_SCHEDULER_H
#define STORAGED_SCHEDULER_SCHEDULER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "storaged/compaction/hold.h"
#include "storaged/scheduler/admission.h"

struct apply_need;
struct disk_space;
struct engine_status;
struct executor;
struct journal;
struct recovery_point;
struct scheduler;
struct shard_config;
struct tree;

/* Borrows all. */
struct scheduler *scheduler_create(const struct shard_config *config,
    struct tree *tree, struct disk_space *space, struct executor *executor);
/* After the executor has ended. NULL is allowed. */
void scheduler_close(struct scheduler *scheduler);

/*
 * Recovery is over: from here on steps do something, and jobs have threads.
 * The journal, NULL where there is none, is borrowed; its segments are given up
 * and made ahead, too.
 */
void scheduler_begin(struct scheduler *scheduler, struct journal *journal);

/* Takes in what jobs have made, and begins what is due; `now_ms` monotonic. */
enum status scheduler_step(
    struct scheduler *scheduler, uint64_t now_ms, struct error *err) MUST_CHECK;

/* Whether a memtable waits that no step has seen. */
bool scheduler_is_due(const struct scheduler *scheduler);

/* True while jobs are under way or one is due. */
bool scheduler_is_busy(const struct scheduler *scheduler);

/* Returns true if removed tables must return their space at once. */
bool scheduler_needs_space(const struct scheduler *scheduler);

/* True while the next memtable is being made ahead. */
bool scheduler_makes_memtable(const struct scheduler *scheduler);

/* How the disk is; borrowed. */
struct disk_space *scheduler_space(const struct scheduler *scheduler);

/* Looks at the disk, if it is time to: see disk_space_check(). */
void scheduler_check_space(struct scheduler *scheduler, uint64_t now_ms);

/* The preconditions for accepting a write: */

/* Returns the load that admission is based on. */
struct admission_load scheduler_load(const struct scheduler *scheduler);

/* BUSY if too much waits to be flushed. */
enum status scheduler_check_load(
    const struct scheduler *scheduler, struct error *err) MUST_CHECK;

/*
 * Finds memory for what is to be written, so that it can be applied once it is
 * in the journal. Memtables are made ahead of need: NO_SPACE only where the
 * runtime directory is full.
 */
enum status scheduler_make_room(struct scheduler *scheduler,
    const struct apply_need *need, struct error *err) MUST_CHECK;

/* True while a write was refused for it, and there is no more yet. */
bool scheduler_lacks_memory(struct scheduler *scheduler);

/* Freezing: */

/*
 * Notes applied writes that took `log_bytes` of the log. They must be flushed
 * soon, even if they added nothing to the memtable, because the log is
 * truncated at the recovery point.
 */
void scheduler_note_applied(struct scheduler *scheduler, size_t log_bytes);
/* Allows the work that keeps_tables holds back. */
void scheduler_begin_compacting(struct scheduler *scheduler);
bool scheduler_has_unfrozen(const struct scheduler *scheduler);

/* Has all up to `sequence` be in tables soon. */
void scheduler_request_flush(struct scheduler *scheduler, uint64_t sequence);

/* After the requested flush, removes all garbage that the disk has room for. */
void scheduler_request_compaction(struct scheduler *scheduler);

/*
 * True if the active memtable should be frozen now. If a grown spare would
 * follow it, that is replaced first.
 */
bool
scheduler_wants_freeze(struct scheduler *scheduler, uint64_t now_ms) MUST_CHECK;

/*
 * Freezes the active memtable after `point`, taking ownership of its buffer,
 * and continues in one with room for `need`: see tree_rotate().
 */
enum status
scheduler_freeze(struct scheduler *scheduler, struct recovery_point *point,
    const struct apply_need *need, struct error *err) MUST_CHECK;

/*
 * For recovery, when no background flush runs. Flushes all frozen memtables on
 * this thread before it returns, if their number has reached the limit or if
 * `must` is set.
 */
enum status scheduler_flush_in_recovery(
    struct scheduler *scheduler, bool must, struct error *err) MUST_CHECK;

/* Dropping what has expired: */

/* Sets which data the next jobs must keep. */
void scheduler_set_hold(struct scheduler *scheduler, const struct hold *hold);

/*
 * Keeps the tombstones after a sequence. With 0, that ends once the recovery
 * point has reached `applied_sequence`, so that no crash can reopen the move.
 */
void scheduler_keep_tombstones(
    struct scheduler *scheduler, uint64_t after, uint64_t applied_sequence);

/* True while a job is under way that drops what is to be kept by now. */
bool scheduler_drops_beyond_hold(const struct scheduler *scheduler);

/* Returns the error of a job that is being retried; "" if there is none. */
const char *scheduler_trouble(const struct scheduler *scheduler);
/* The same of flushing alone, and of views; nothing is frozen meanwhile. */
const char *scheduler_flush_trouble(const struct scheduler *scheduler);

/* As engine_suspect_table(). */
void scheduler_suspect_table(struct scheduler *scheduler, uint64_t number);

/* Whether a table was found damaged. */
bool scheduler_has_damage(const struct scheduler *scheduler);

/* All of it but what writes alone know: `sequence` and the like stay 0. */
void
scheduler_status(const struct scheduler *scheduler, struct engine_status *out);

#endif
