/*
 * engine - the storage engine of one shard, and the only door to it.
 *
 * A durable, ordered map with expiry: batches of commands go in, each is
 * journaled, applied, synced and published, and its reply comes out. Readers
 * (common/engine/lsm/view) see what is published, in this process or another.
 * What happens to a batch on its way is told in storaged/README.md.
 *
 * Durability  engine_write() returns replies only for what is on disk (sync
 *             mode always), so that a crash at any point loses none of it.
 *             engine_apply() promises nothing: the log it is fed from does.
 * Failure     Requests are refused one by one. A call that itself fails,
 *             unless it says otherwise, ends the engine: what was not
 *             answered has an unknown outcome, every later call returns the
 *             same error, and only opening it again (recovery) goes on. So
 *             does every failed sync of a file of the store (of a
 *             checkpoint, that one alone ends): STATUS_UNSYNCED.
 * Threads     All calls from one thread. Flush and compaction run on threads
 *             of their own unless the options say otherwise.
 */
#ifndef STORAGED_ENGINE_H
#define STORAGED_ENGINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/space_state.h"
#include "common/base/status.h"
#include "storaged/commit/engine_request.h"
#include "storaged/options/engine_options.h"
#include "storaged/scheduler/engine_status.h"

struct engine;

/* Opens and recovers the shard; readers see it from then on. */
enum status engine_open(const struct engine_options *options,
    struct engine **out, struct error *err) MUST_CHECK;

/*
 * Closes. What was answered stays durable; under the lax sync modes what is
 * written is synced first, and a failure of that is returned.
 */
enum status engine_close(struct engine *engine, struct error *err);

/*
 * Writes batches as one group: one journal write and one sync for all of
 * them. A request's status tells: OK (see the reply); INVALID (not applied);
 * BUSY or NO_SPACE (not applied, try again later; a batch that only deletes
 * is taken for longer than others); CORRUPT or IO (not applied: it would have
 * to read what is damaged); NOT_FOUND (the writer is not registered; not
 * applied); UNKNOWN (applied earlier, its reply is gone).
 */
enum status engine_write(struct engine *engine, struct engine_request *requests,
    size_t count, struct error *err) MUST_CHECK;

/*
 * Applies the next entry and publishes it. Entries are applied in the order
 * of their indices, without a gap; what comes of them follows from the log
 * alone, so that all who apply it hold the same and answer the same. The
 * index is stored with what is applied: engine_log_state() tells where to go
 * on after a restart, and an entry that is applied already changes nothing,
 * while its batches get the answers that are still known (UNKNOWN: applied
 * or not, the answer is gone).
 *
 * refusal->code is OK if the entry is applied now. Else the engine goes on,
 * and it says why not: INVALID, VERSION (not the next entry, or no entry),
 * CONFLICT (another one has this index here), BUSY or NO_SPACE (later: the
 * same entry again, of which some batches may have been applied), CORRUPT or
 * IO (it would have to read what is damaged).
 */
enum status engine_apply(struct engine *engine,
    const struct engine_entry *entry, const struct engine_results *results,
    struct error *refusal, struct error *err) MUST_CHECK;

struct engine_log_state {
	uint64_t applied_index; /* of the last entry applied; 0: none */
	uint64_t applied_term;
	uint64_t applied_batches; /* of the entry behind it, until all are */
	uint64_t durable_index; /* what tables hold: the log may begin behind */
	uint64_t durable_term;
	uint64_t sequence;
	uint64_t store_clock_ms;
	/*
	 * False after a start while readers are still shown what the last
	 * incarnation had applied, and this one has not.
	 */
	bool is_live;
	uint32_t features; /* that the store has used */
	bool is_damaged; /* tables are, as far as it is known */
	enum space_state space;
	uint64_t
	    disk_floor_bytes; /* with less free, writes wait or are refused */
};

void engine_log_state(const struct engine *engine, struct engine_log_state *);

/* Returns only the `sequence` of that state. */
uint64_t engine_sequence(const struct engine *engine);

/*
 * Returns true if this release has created the store, and it has neither a
 * format feature nor a key. It may then start with rules above the floor.
 */
bool engine_is_new(const struct engine *engine);

/*
 * Does what is due: takes in finished flushes and compactions and begins new
 * ones, syncs, ticks the store clock, watches the disk. To be called when
 * engine_descriptor() is readable and every 100 ms or so.
 */
enum status engine_tick(struct engine *engine, struct error *err) MUST_CHECK;

/*
 * True when engine_tick() has something to do, by the time of the last write.
 * Costs next to nothing: whoever writes without a loop asks before each call,
 * whoever has one asks behind a group.
 */
bool engine_is_due(const struct engine *engine);

/* Readable when engine_tick() has something to take in. */
int engine_descriptor(const struct engine *engine);

/*
 * For how long the next write should wait, in microseconds, so that
 * compaction keeps up; grows smoothly with its debt.
 */
uint32_t engine_delay_us(const struct engine *engine);

/*
 * Has the next engine_tick() begin to flush all memtables. It is done when
 * the recovery sequence has reached the returned one.
 */
uint64_t engine_request_flush(struct engine *engine);

/*
 * Requests a flush, and then the removal of all garbage. The engine is busy
 * until that is done, or until its status shows that compaction lacks space.
 */
uint64_t engine_request_compaction(struct engine *engine);

/* Returns true if a flush would take far less time than a replay. */
bool engine_replays_slowly(const struct engine *engine);

/*
 * Flushes all memtables and returns when that is durable. UNAVAILABLE when it
 * cannot be done at present; the engine goes on and tries again by itself.
 */
enum status engine_flush(struct engine *engine, struct error *err) MUST_CHECK;

/* True while a flush or compaction is under way or due. */
bool engine_busy(const struct engine *engine);

/* True while the sizes of databases are being counted. */
bool engine_is_counting(const struct engine *engine);

/* Flushes, then compacts until nothing is due. UNAVAILABLE as above. */
enum status engine_settle(struct engine *engine, struct error *err) MUST_CHECK;

/*
 * Begins a checkpoint: a data directory `target` (absolute; it must not exist,
 * and lie on the same file system) with what the store holds at some moment
 * from now on. The work is done by engine_tick() and beside it. A failure
 * here or later harms nothing but the checkpoint; checkpoint/checkpoint.h says
 * which there are, and BUSY that another one is under way.
 */
enum status engine_checkpoint_begin(
    struct engine *engine, const char *target, struct error *err) MUST_CHECK;

struct engine_checkpoint {
	uint64_t sequence; /* everything up to this one is in it */
	uint64_t applied_index; /* of the replicated log, the same; or 0 */
	uint64_t applied_term;
	uint64_t store_clock_ms;
	size_t table_count;
	uint64_t table_bytes;
};

/*
 * True once the checkpoint that was begun has ended, and only once: err->code
 * says how, and with STATUS_OK *out is what was made.
 */
bool engine_checkpoint_take(
    struct engine *engine, struct engine_checkpoint *out, struct error *err);

/*
 * Gives out `count` numbers for tables that are copied from another replica,
 * from *first on; they are never given out again. INVALID: too many at once.
 */
enum status engine_reserve_numbers(struct engine *engine, uint64_t count,
    uint64_t *first, struct error *err) MUST_CHECK;

/* Has table `number` verified soon: a reader has found damage in it. */
void engine_suspect_table(struct engine *engine, uint64_t number);

struct adoption;

/*
 * Puts the tables of another replica in the place of what a replicated store
 * holds (adoption/adoption.h; sequence_min is filled in here), and opens it
 * again: *engine is another one then, with another descriptor. Readers go on
 * meanwhile in what they were shown. With a refusal it holds what it held. On
 * failure *engine is NULL.
 */
enum status engine_adopt(struct engine **engine, struct adoption *adoption,
    struct error *refusal, struct error *err) MUST_CHECK;

void engine_status(const struct engine *engine, struct engine_status *out);

/* Appends the size, limit and hits of each database, as a JSON array. */
void engine_append_databases(const struct engine *engine, struct buffer *json);

#endif
