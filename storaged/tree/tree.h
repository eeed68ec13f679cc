/*
 * tree - the log-structured merge tree as it stands: memtables, tables, and
 * the views by which readers see them.
 *
 * The tree knows what is current and makes each change of it durable and
 * visible in the right order. It does not decide when to flush or compact,
 * and it has no threads; whoever builds tables hands them in.
 *
 *   newest    active memtable    what is being written
 *             frozen memtables   full, flushed oldest first
 *             level 0            as flushed, overlapping
 *   oldest    level 1..6         disjoint on each level
 *
 * Durability  A change of tables is in the manifest before it is in a view,
 *             and files leave only after they have left both.
 * Failure     When a call that changes something fails the tree is stuck: the
 *             engine stops, and recovery starts from what is on disk. But
 *             NO_SPACE for the manifest or the next view leaves all as it was.
 * Ownership   The tree owns memtables and the catalog.
 * Threads     The engine's thread alone.
 */
#ifndef STORAGED_TREE_TREE_H
#define STORAGED_TREE_TREE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/view/control.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/edit.h"

struct apply_need;
struct executor;
struct key_range;
struct removal;
struct shard_config;
struct tree;

/* A memtable that takes no more, and the recovery point behind it. */
struct frozen_memtable {
	struct memtable_writer *memtable;
	struct recovery_point point;
};

/*
 * Reads the manifest, which has that number. Its tables can then be replaced.
 * Borrows `config` and the executor, which removes what leaves.
 */
enum status
tree_open(const struct shard_config *config, uint64_t manifest_number,
    struct executor *executor, struct tree **out, struct error *err) MUST_CHECK;
void tree_close(struct tree *tree);

/*
 * Opens all tables. The tree can then be written to and read, but no other
 * process sees it before tree_go_live().
 */
enum status tree_open_view(struct tree *tree, struct error *err) MUST_CHECK;

/*
 * Must succeed before a table is created, moved or removed. A tree that was
 * opened on a full disk still needs a new manifest, and a ceiling for its file
 * numbers. Memtables need neither, since the runtime directory shows their
 * numbers. NO_SPACE may be retried; any other failure ends the engine.
 */
enum status tree_make_writable(struct tree *tree, struct error *err) MUST_CHECK;

const struct catalog *tree_catalog(const struct tree *tree);
struct control *tree_control(const struct tree *tree);

/* Where replaced tables go; who links tables holds it. */
struct removal *tree_removal(struct tree *tree);

/* Numbers for files, never used twice; safe from any thread. */
_Atomic uint64_t *tree_next_number(struct tree *tree);

/*
 * Gives out `count` numbers at once, from *first on. INVALID if they are more
 * than can be promised.
 */
enum status tree_reserve_numbers(struct tree *tree, uint64_t count,
    uint64_t *first, struct error *err) MUST_CHECK;

/* As view_take_damaged(), for the lookups of this process. */
uint64_t tree_take_damaged(struct tree *tree);

/*
 * Begins to serve: finishes or replaces what the last incarnation left in the
 * runtime folder, publishes the first view and `sequence`.
 * STATUS_CORRUPT when readers were shown more than has been recovered.
 */
enum status tree_go_live(struct tree *tree, uint64_t sequence,
    uint64_t store_clock_ms, struct error *err) MUST_CHECK;
bool tree_is_live(const struct tree *tree);

/* True if the active memtable has room for that much. */
bool tree_fits(const struct tree *tree, const struct apply_need *need);

/*
 * Freezes the active memtable, if there is one, behind `point` (whose buffer
 * is taken) and makes a new one in which so much fits. Once live, a view with
 * it is published before this returns.
 */
enum status tree_rotate(struct tree *tree, struct recovery_point *point,
    const struct apply_need *need, struct error *err) MUST_CHECK;

/*
 * Makes the next memtable now if there is no room for that much, and takes the
 * space for the view that tree_rotate() publishes. On failure nothing has
 * changed.
 */
enum status tree_make_room(struct tree *tree, const struct apply_need *need,
    struct error *err) MUST_CHECK;

/*
 * Takes the space for the next view with so many more tables, if it is not
 * held: without it neither tables nor memtables can change. Also gives up what
 * is in quarantine for long, or takes too much of the disk. Call it now and
 * then, and before each tree_install_...().
 */
enum status tree_reserve_view(
    struct tree *tree, size_t more_tables, struct error *err) MUST_CHECK;

/* Makes the next memtable ahead of need, on any thread. */
enum status tree_make_spare(struct tree *tree, struct memtable_writer **out,
    struct error *err) MUST_CHECK;

/* Takes a memtable that was made ahead; it goes if there is one by now. */
void tree_give_spare(struct tree *tree, struct memtable_writer *spare);
bool tree_wants_spare(const struct tree *tree);

/* Returns true if it has made the spare from a flushed memtable's file. */
bool tree_reuse_spare(struct tree *tree);

/*
 * Sets the size of the next memtables, and how many files of flushed ones are
 * kept for reuse. A larger spare is discarded when the size falls.
 */
void tree_plan_memtables(struct tree *tree, size_t bytes, size_t kept_count);

/* Sets whether the memtables that become active from now on recycle parts. */
void tree_plan_recycling(struct tree *tree, bool recycles);

/* Call between batches: memtable_writer_recycle(). `applied` is a sequence. */
void tree_recycle(struct tree *tree, uint64_t applied);

/* Has the memory come that adding keys with these hashes touches. */
void
tree_prefetch_adding(struct tree *tree, const uint64_t *hashes, size_t count);

/* Adds to the active memtable, in which there is room. */
void tree_add(struct tree *tree, const struct entry *entry, uint64_t hash);
void tree_add_part(struct tree *tree, const struct entry *entry, uint64_t hash);
void tree_add_range(struct tree *tree, const struct range_tombstone *range);

/*
 * The entry that holds for the key of `query` at `now_ms`; false in *found if
 * it is absent, deleted or expired. *out is borrowed until the next call.
 */
enum status
tree_get(struct tree *tree, const struct memtable_query *query, uint64_t now_ms,
    struct entry *out, bool *found, struct error *err) MUST_CHECK;

/* Like tree_get(), but STATUS_COLD where that would wait for the disk. */
enum status tree_get_resident(struct tree *tree,
    const struct memtable_query *query, uint64_t now_ms, struct entry *out,
    bool *found, struct error *err) MUST_CHECK;

/* Reads the cold data of these keys together: view_read_ahead(). */
void tree_read_ahead(
    struct tree *tree, const struct memtable_query *queries, size_t count);

/* Has the memory come that finding these keys touches: view_prefetch(). */
void tree_prefetch(
    struct tree *tree, const struct memtable_query *queries, size_t count);
/* Call after that for keys whose values will be copied whole. */
void tree_prefetch_values(
    struct tree *tree, const struct memtable_query *queries, size_t count);

/* Appends the first live key of the range to `key`, or nothing. */
enum status tree_find_from(struct tree *tree, const struct key_range *range,
    uint64_t sequence, uint64_t now_ms, struct buffer *key,
    struct error *err) MUST_CHECK;

/* Lets readers see everything up to `sequence`. */
void
tree_publish(struct tree *tree, uint64_t sequence, uint64_t store_clock_ms);

/* A memtable that waits to be flushed, the oldest first; NULL behind them. */
const struct frozen_memtable *
tree_frozen(const struct tree *tree, size_t index);
size_t tree_frozen_count(const struct tree *tree);

/*
 * Returns true if the frozen memtables use all the memory for a backlog. A few
 * can do so, because one that is made for a large batch exceeds the usual size.
 */
bool tree_is_backlog_large(const struct tree *tree);

/* Up to where everything is in tables or waits to be flushed. */
uint64_t tree_frozen_sequence(const struct tree *tree);

/* The active memtable; NULL if there is none. */
struct memtable_writer *tree_active(const struct tree *tree);

/* What it holds; NULL if there is none. */
const struct memtable_stats *tree_active_stats(const struct tree *tree);

/* Returns true if a recycling memtable has parts that are not flushed. */
bool tree_has_recyclable_parts(const struct tree *tree);

/*
 * Tables change in two steps. tree_record_...() makes the change durable, which
 * may take as long as the disk likes: any thread may call it. Then
 * tree_install_...(), with the same tables, makes it current and shows it to
 * readers. NO_SPACE from the first: nothing has happened. After any other
 * failure of either the engine must end, since nobody knows what is on disk.
 */

/* The tables made from the oldest frozen memtables, which end at `point`. */
enum status
tree_record_flush(struct tree *tree, const struct recovery_point *point,
    struct table_file **tables, size_t count, struct error *err) MUST_CHECK;

/*
 * Takes the tables (none is fine), also on failure, and moves the recovery
 * point behind those memtables, which go.
 */
enum status tree_install_flush(struct tree *tree, size_t flushed_count,
    struct table_file **tables, size_t count, struct error *err) MUST_CHECK;

/* `added` replace `removed`, which belong to the catalog. */
enum status
tree_record_tables(struct tree *tree, struct table_file *const *removed,
    size_t removed_count, struct table_file **added, size_t added_count,
    struct error *err) MUST_CHECK;

/* Takes `added`, also on failure. The files of the removed are unlinked. */
enum status
tree_install_tables(struct tree *tree, struct table_file *const *removed,
    size_t removed_count, struct table_file **added, size_t added_count,
    struct error *err) MUST_CHECK;

/*
 * Removes the files of tables that were not recorded, with this status. They
 * go only where there was no space: after another failure recovery keeps those
 * that the manifest names.
 */
void tree_discard_tables(struct tree *tree, struct table_file *const *tables,
    size_t count, enum status status);

/* Moves tables to `level` without touching the files, in one step. */
enum status
tree_move_tables(struct tree *tree, struct table_file *const *tables,
    size_t count, unsigned level, struct error *err) MUST_CHECK;

/*
 * Returns a lower bound of the deadlines after `after_ms`, or UINT64_MAX if
 * there is no such deadline.
 */
uint64_t tree_least_deadline(const struct tree *tree, uint64_t after_ms);

/* True if something may expire after `after_ms` and until `until_ms`. */
bool tree_has_deadline(
    const struct tree *tree, uint64_t after_ms, uint64_t until_ms);

/* Bytes of all memtables. */
uint64_t tree_memtable_bytes(const struct tree *tree);

/* Updates `is_linked` of the next few tables, and returns the linked bytes. */
uint64_t tree_measure_linked_bytes(struct tree *tree);

#endif
