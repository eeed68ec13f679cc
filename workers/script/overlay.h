/*
 * overlay - the store as the scripts of one round see it: a snapshot, and their
 * own writes on top of it.
 *
 * This is an optimistic transaction, like RocksDB's OptimisticTransactionDB
 * with its WriteBatchWithIndex. Commands are evaluated by the code of
 * `storaged`, but their results go into a hash table that has the last version
 * of each entry. The overlay records the sequence number of each key that is
 * read from the snapshot, and each range that is scanned. A commit is one group
 * of commands that first checks both, so it fails if another client has written
 * such a key, or any key in such a range.
 *
 * Scripts that share a key or a client form a set, and have one commit.
 *
 * Failure    A read of the snapshot fails, or a limit is exceeded: INVALID,
 *            with the name of the limit. The round must then be discarded.
 * Ownership  The snapshot is borrowed. Results of reads are borrowed until the
 *            next call.
 * Limits     OVERLAY_KEYS_MAX, OVERLAY_BYTES_MAX, and the size of a batch.
 */
#ifndef WORKERS_SCRIPT_OVERLAY_H
#define WORKERS_SCRIPT_OVERLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/command/event_label.h"
#include "common/engine/command/reply.h"
#include "common/engine/reader/tcp_store.h"

/* Keys that are read or written, and written parts of large collections. */
#define OVERLAY_KEYS_MAX 2000000u
/* Their names, and the last written value of each. */
#define OVERLAY_BYTES_MAX ((size_t)128 << 20)

#define OVERLAY_ERROR_BATCH                                                  \
	"the writes exceed the batch size limit of 64 MiB; split them over " \
	"several scripts or transactions"

struct batch_builder;
struct overlay;
struct script_change;

struct overlay *overlay_create(const struct tcp_store *snapshot);
void overlay_close(struct overlay *overlay);

/* Applies a changed memory budget, in full from the next overlay_reset(). */
void overlay_read_budget(struct overlay *overlay);

/* Discards all writes, and begins a round. The snapshot may be a newer one. */
void overlay_reset(struct overlay *overlay, uint64_t now_ms);

/*
 * Begins a round whose commits directly follow those of the previous round. Its
 * scripts read the earlier writes as if the snapshot had them, and its commits
 * name the sets that made those writes (script_dependency_encode()). Returns
 * false if the writes were not kept, or do not fit the current snapshot.
 */
bool overlay_continue(struct overlay *overlay, uint64_t now_ms) MUST_CHECK;

/* The following reads and writes belong to the next script, of this client. */
void overlay_begin(struct overlay *overlay, uint32_t client);

/*
 * The current script only reads, and no write precedes it in the overlay. Its
 * lookups are then not recorded, so the limits on keys do not apply.
 */
void overlay_read_directly(struct overlay *overlay);

/*
 * Commits the current script's set as its commands instead of its final values,
 * so that the change feed names the commands.
 */
void overlay_keep_commands(struct overlay *overlay);

/* Puts the current script in the set of an earlier one. */
void overlay_join(struct overlay *overlay, uint32_t script);

/* The store as the current script sees it. */
struct tcp_store overlay_reads(struct overlay *overlay);

/*
 * Like overlay_reads(), but with `get` alone, and a key that the round has not
 * written is not added to the read set.
 */
struct tcp_store overlay_unchecked_reads(struct overlay *overlay);

/* Returns true if keyspace events are enabled in the snapshot. */
bool overlay_has_events(const struct overlay *overlay);

/*
 * Evaluates the only group in `builder`. Unless `label` is NONE, it names the
 * group's keyspace event. The reply is borrowed until the next call.
 * `is_attempt`: the caller can rebuild the value instead, so the evaluation
 * gets less memory. Returns INVALID if the group needs too much.
 */
enum status overlay_write(struct overlay *overlay,
    const struct batch_builder *builder, enum event_label label,
    bool is_attempt, struct reply *out, struct error *err) MUST_CHECK;

/*
 * Logs a group that only replaces one collection, without evaluating it. The
 * overlay then lacks the value, so the group must be the only write of its
 * round, and nothing may read, measure or continue the round. Returns false,
 * and does nothing, if the group is too small for that to pay, or too large.
 */
bool overlay_write_unevaluated(struct overlay *overlay,
    const struct batch_builder *builder, enum event_label label) MUST_CHECK;

/*
 * While the disk is short, commits are encoded so that admission can see what
 * they remove (common/engine/command/growth.h).
 */
void overlay_set_disk_short(struct overlay *overlay, bool is_short);

/* Returns how much the current script has taken from sorted sets. */
uint64_t overlay_taken_bytes(const struct overlay *overlay);

/* Returns the size of the written values that a commit must carry whole. */
size_t overlay_commit_bytes(const struct overlay *overlay);

/*
 * Measures the writes of the first script after overlay_reset(). Returns false
 * if there are none, or if they span databases.
 */
bool overlay_measure(struct overlay *overlay, bool is_multi, bool publishes,
    struct script_change *out);

/* Ends the round. Must precede overlay_commit(). */
void overlay_end(struct overlay *overlay);

/* Returns the first script of this script's set. Scripts count from 0. */
uint32_t overlay_set_of(struct overlay *overlay, uint32_t script);

/*
 * Adds the commit of a set to an empty builder: one group, or none if the set
 * has nothing to write.
 */
enum status overlay_commit(struct overlay *overlay, uint32_t set,
    struct batch_builder *out, struct error *err) MUST_CHECK;

/*
 * Frees memory after the commits. With `keeps_writes`, those stay for
 * overlay_continue(), unless they are very large or have deleted a range.
 */
void overlay_trim(struct overlay *overlay, bool keeps_writes);

#endif
